package command

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ControlTTL is how long an [fsm.Control] counts against new requests. It must expire, because
// every account is created by another user, and could otherwise never grant that user's requests.
const ControlTTL = 24 * time.Hour

// Controllers returns the names of the users who could use an account between two moments, each
// with the reason. The account's own user has an empty reason. Later controls count too, because
// they replace earlier ones.
func Controllers(t *fsm.Tables, u *fsm.User, from, to table.Time) map[string]string {
	all := make(map[string]string)
	add := func(controls []fsm.Control, did string) {
		for _, c := range controls {
			if c.At.Add(ControlTTL) > from {
				all[c.User] = fmt.Sprintf("%s %s %s, which counts for requests until %s",
					c.User, did, u.Name, c.At.Add(ControlTTL))
			}
		}
	}

	for _, id := range u.Groups {
		if g, ok := t.Groups.Get(id); ok {
			add(g.Controls, "gave more rights to a group of")
		}
	}

	add(u.Controls, "created, enabled, or set the password or groups of")

	if p, ok := t.Providers.Get(u.Provider); ok {
		add(p.Controls, "changed the provider of")
	}

	maps.Copy(all, tokenHolders(t, u, from, to))
	all[u.Name] = ""

	return all
}

// tokenHolders returns the names of the other users who could use a token of an account between two
// moments, each with the reason.
func tokenHolders(t *fsm.Tables, u *fsm.User, from, to table.Time) map[string]string {
	all := make(map[string]string)
	for token := range t.Tokens.By("user", u.ID) {
		expired := token.ExpiresAt != 0 && token.ExpiresAt < from
		revoked := token.Revoked && token.UpdatedAt < from
		if expired || revoked || token.CreatedAt > to {
			continue
		}

		for _, name := range token.SecretHolders {
			all[name] = fmt.Sprintf("%s may have API token %s of %s, which counts for requests until it is revoked",
				name, token.ID, u.Name)
		}
	}

	return all
}

// possibleAuthors returns the sorted names of the users who may be behind a change of an account,
// apart from that account's user. It returns none while control is not recorded.
func possibleAuthors(tx *fsm.Tx, account string) []string {
	by := tx.AuthorUser()
	if by == nil || tx.ReplaysBefore(7) || !tx.ApprovalRule().Required {
		return nil
	}

	all := Controllers(tx.Tables, by, tx.At, tx.At)
	if by.Name == account { // new users choose a password and create tokens, which must not prolong the wait
		all = tokenHolders(tx.Tables, by, tx.At, tx.At)
	}

	delete(all, account)

	return slices.Sorted(maps.Keys(all))
}

// addControls returns the controls of an account after the author has changed it; account is "" for
// a group. It drops controls that are too old to affect a pending approval.
func addControls(tx *fsm.Tx, old []fsm.Control, account string) []fsm.Control {
	actors := possibleAuthors(tx, account)
	if len(actors) == 0 {
		return old
	}

	all := slices.DeleteFunc(slices.Clone(old), func(c fsm.Control) bool {
		return c.At.Add(ControlTTL+fsm.ApprovalTTL) <= tx.At || slices.Contains(actors, c.User)
	})
	for _, name := range actors {
		all = append(all, fsm.Control{User: name, At: tx.At})
	}

	return all
}

// recordRaisedRights records that the author enables a group, gives it more rights or a higher rank, or changes
// who gets it from providers.
func recordRaisedRights(tx *fsm.Tx, old, g *fsm.Group) {
	gained := slices.ContainsFunc(g.Rights, func(r fsm.Right) bool { return !slices.Contains(old.Rights, r) })
	if !tx.ReplaysBefore(11) {
		gained = gained || fsm.AccessOf(old).Lacks(fsm.AccessOf(g)) != "" ||
			!slices.Equal(old.External, g.External) || !slices.Equal(old.Claims, g.Claims)
	}

	if gained || g.Rank > old.Rank || old.Disabled && !g.Disabled {
		g.Controls = addControls(tx, old.Controls, "")
	}
}

// changesOtherUser reports whether the author changes another user while approvals are
// required. That user can't grant the author's changes from then on.
func changesOtherUser(tx *fsm.Tx, u *fsm.User) bool {
	return tx.By != "user:"+u.Name && tx.ApprovalRule().Required
}

// recordAccountChange records that somebody else set a user's password, enabled them, paired them or changed
// their groups. They may be able to log in as that user, or have given them rights.
func recordAccountChange(tx *fsm.Tx, old, u *fsm.User) {
	sameLogin := u.Password == old.Password && u.Provider == old.Provider && u.Subject == old.Subject
	if !sameLogin || u.Enabled != old.Enabled || !slices.Equal(u.Groups, old.Groups) {
		recordControl(tx, u)
	}
}

// recordControl records in a copy of a user that the author may be able to use the account.
func recordControl(tx *fsm.Tx, u *fsm.User) {
	if changesOtherUser(tx, u) {
		u.ChangedByOtherAt = tx.At
	}

	u.Controls = addControls(tx, u.Controls, u.Name)
}
