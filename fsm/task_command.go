package fsm

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// CommandOptions control how the commands of a backup run: the one whose output is backed
// up, and those before and after it.
type CommandOptions struct {
	User    string   `cbor:"user,omitempty"`    // system user that runs them; empty means the agent's own user
	Secrets []Secret `cbor:"secrets,omitempty"` // sorted by name
}

// Secret is an environment variable for commands. Its value is encrypted, and no API call
// returns it.
type Secret struct {
	Name   string `cbor:"name"`
	ID     string `cbor:"id"`
	Sealed []byte `cbor:"sealed,omitempty"` // the value, sealed under "command/ID"
}

// CommandAccess is what a node needs to run the commands of a backup.
type CommandAccess struct {
	User    string       `cbor:"user,omitempty"`
	Secrets []OpenSecret `cbor:"secrets,omitempty"`
}

// OpenSecret is a [Secret] with its value, for the node that needs it.
type OpenSecret struct {
	Name   string `cbor:"name"`
	ID     string `cbor:"id"`
	Sealed []byte `cbor:"sealed,omitempty"` // as stored in the state
	Value  string `cbor:"value,omitempty"`  // decrypted by the manager that sends the order; never written to disk
}

const (
	maxSecrets           = 50
	maxSealedSecretBytes = 8 << 10
)

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,127}$`)

// Check returns an error when a user or a secret cannot be used.
func (o *CommandOptions) Check() error {
	if len(o.User) > MaxName || strings.ContainsAny(o.User, " :/\x00\n") || strings.HasPrefix(o.User, "-") {
		return InvalidField("command_user", "%q is not the name of a user", o.User)
	}
	if len(o.Secrets) > maxSecrets {
		return InvalidField("secrets", "there may be at most %d", maxSecrets)
	}

	for _, s := range o.Secrets {
		switch {
		case !variableName.MatchString(s.Name):
			return InvalidField("secrets", "%q can't be the name of an environment variable", s.Name)
		case s.ID == "" || len(s.Sealed) == 0 || len(s.Sealed) > maxSealedSecretBytes:
			return InvalidField("secrets", "%s has no value, or one that is too long", s.Name)
		}
	}

	return nil
}

// merge replaces the secrets that changes name, and adds new ones. A secret without
// a value is removed.
func (o *CommandOptions) merge(changes []Secret) {
	kept := slices.Clone(o.Secrets) // the old row shares the slice
	for _, c := range changes {
		kept = slices.DeleteFunc(kept, func(s Secret) bool { return s.Name == c.Name })
		if len(c.Sealed) > 0 {
			kept = append(kept, c)
		}
	}

	slices.SortFunc(kept, func(a, b Secret) int { return cmp.Compare(a.Name, b.Name) })
	o.Secrets = kept
}

// Access returns the options for a node, nil when there are none.
func (o *CommandOptions) Access() *CommandAccess {
	if o == nil || o.User == "" && len(o.Secrets) == 0 {
		return nil
	}

	a := &CommandAccess{User: o.User}
	for _, s := range o.Secrets {
		a.Secrets = append(a.Secrets, OpenSecret{
			Name:   s.Name,
			ID:     s.ID,
			Sealed: s.Sealed,
		})
	}

	return a
}
