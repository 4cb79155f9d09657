package recovery

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"bcm/fsm"
)

// printAccessToCheck lists the access that may have been revoked after a recovered state was saved.
func printAccessToCheck(w io.Writer, v *fsm.View) {
	var users, factors []string
	for u := range v.Users.All() {
		if u.IsActive() {
			users = append(users, u.Name)
		}
		if u.IsActive() && len(v.LoginOf(u.ID).Factors) > 0 {
			factors = append(factors, u.Name)
		}
	}

	tokens, secretsRevoked := map[fsm.TokenKind][]string{}, false
	for t := range v.Tokens.All() {
		secretsRevoked = secretsRevoked || t.IsLasting() && t.Revoked && t.Index == v.Index
		usedUp := t.Kind == fsm.JoinToken && !t.IsLasting() && t.Used >= t.Uses
		if !t.Revoked && !usedUp && (t.ExpiresAt == 0 || t.ExpiresAt > v.At) && t.Index < v.Index {
			tokens[t.Kind] = append(tokens[t.Kind], cmp.Or(t.Name, t.ID))
		}
	}

	fmt.Fprintln(w, "This state can't know what was revoked after it was saved. Check this access, which works again:")
	for _, check := range []struct {
		what, command string
		names         []string
	}{
		{"users, their groups and passwords", "user list", users},
		{"second factors and used recovery codes", "factor reset USER", factors},
		{"API tokens", "token list --api", tokens[fsm.APIToken]},
		{"join tokens", "token list", tokens[fsm.JoinToken]},
		{"sessions", "session list", tokens[fsm.Session]},
	} {
		if slices.Sort(check.names); len(check.names) > 0 {
			fmt.Fprintf(w, "  - %s (bcm %s): %s\n", check.what, check.command,
				fsm.Truncate(strings.Join(check.names, ", "), 300))
		}
	}

	if secretsRevoked {
		fmt.Fprintln(w, "The join secrets are revoked. Create new ones: bcm token create --lasting --roles ROLES")
	}
}
