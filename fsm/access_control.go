package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// An approval needs two people, but the cluster only knows accounts. So it records who could use an
// account other than their own, and refuses a grant if one user could use both accounts.
//
// It records this only while approvals are required. Before that, one person could make the
// destructive change anyway.

// Control records that a user created an account, set its password, enabled it or changed its rights.
// If they did so with the account of another user, there is a record for both.
type Control struct {
	User string `cbor:"user"` // name
	At   Time   `cbor:"at"`
}

// controlLife is how long a [Control] counts against new requests. It must end, because somebody
// else creates each account.
const controlLife = 24 * time.Hour

// controllers returns the names of the users who could use an account between two moments, each
// with the reason. The account's own user has an empty reason. Later controls count too, because
// they replace earlier ones.
func (t *tables) controllers(u *User, from, to Time) map[string]string {
	all := make(map[string]string)
	add := func(controls []Control, did string) {
		for _, c := range controls {
			if c.At.Add(controlLife) > from {
				all[c.User] = fmt.Sprintf("%s %s %s, which counts for requests until %s",
					c.User, did, u.Name, c.At.Add(controlLife))
			}
		}
	}

	for _, id := range u.Groups {
		if g, ok := t.Groups.Get(id); ok {
			add(g.Controls, "gave more rights to a group of")
		}
	}
	add(u.Controls, "created, enabled, or set the password or groups of")

	maps.Copy(all, t.tokenHolders(u, from, to))
	all[u.Name] = ""

	return all
}

// tokenHolders returns the names of the other users who could use a token of an account between two
// moments, each with the reason.
func (t *tables) tokenHolders(u *User, from, to Time) map[string]string {
	all := make(map[string]string)
	for token := range t.Tokens.By("user", u.ID) {
		expired := token.ExpiresAt != 0 && token.ExpiresAt < from
		revoked := token.Revoked && token.UpdatedAt < from
		if expired || revoked || token.CreatedAt > to {
			continue
		}

		for _, name := range token.Holders {
			all[name] = fmt.Sprintf("%s may have API token %s of %s, which counts for requests until it is revoked",
				name, token.ID, u.Name)
		}
	}

	return all
}

// actors returns the sorted names of the users who may be behind a change of an account, apart from
// that account's user. It returns none while control is not recorded.
func (tx *Tx) actors(account string) []string {
	by := tx.user()
	if by == nil || tx.Version() < effectsSince || !tx.ApprovalRule().Required {
		return nil
	}

	all := tx.controllers(by, tx.At, tx.At)
	if by.Name == account { // new users choose a password and create tokens, which must not prolong the wait
		all = tx.tokenHolders(by, tx.At, tx.At)
	}
	delete(all, account)

	return slices.Sorted(maps.Keys(all))
}

// addControls returns the controls of an account after the author has changed it; account is "" for
// a group. It drops those that no pending request is old enough for.
func (tx *Tx) addControls(old []Control, account string) []Control {
	actors := tx.actors(account)
	if len(actors) == 0 {
		return old
	}

	all := slices.DeleteFunc(slices.Clone(old), func(c Control) bool {
		return c.At.Add(controlLife+approvalLife) <= tx.At || slices.Contains(actors, c.User)
	})
	for _, name := range actors {
		all = append(all, Control{User: name, At: tx.At})
	}

	return all
}

// markRaised records that the author gives a group more rights or a higher rank.
func (tx *Tx) markRaised(old, g *Group) {
	gained := slices.ContainsFunc(g.Rights, func(r Right) bool { return !slices.Contains(old.Rights, r) })
	if gained || g.Rank > old.Rank {
		g.Controls = tx.addControls(old.Controls, "")
	}
}

// checkIndependent returns an error when one user could have both requested and granted an approval.
func (tx *Tx) checkIndependent(a *Approval, granter *User) error {
	_, name := splitBy(a.By)
	author, ok := tx.Users.Named(name)
	if !ok {
		return nil // the change is refused, because its author is gone
	}

	ofAuthor := tx.controllers(author, a.CreatedAt, a.CreatedAt)
	ofGranter := tx.controllers(granter, a.CreatedAt, tx.At)

	for _, both := range slices.Sorted(maps.Keys(ofAuthor)) {
		if _, ok := ofGranter[both]; !ok {
			continue
		}

		reasons := slices.DeleteFunc([]string{ofAuthor[both], ofGranter[both]}, func(s string) bool { return s == "" })

		return Errorf(Denied, "one person could use the accounts of both %s and %s: %s; "+
			"another user has to grant approval %s", author.Name, granter.Name, strings.Join(reasons, ", and "), a.ID)
	}

	return nil
}
