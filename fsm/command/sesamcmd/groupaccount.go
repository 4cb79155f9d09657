package sesamcmd

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/errcode"
	"bcm/fsm/sesamstate"
)

const maxGroupAccounts = 64 // of one server

// setAccounts replaces the group accounts of a server. An existing account keeps its
// password when none is given.
func setAccounts(tx *fsm.Tx, s *sesamstate.SesamServer, all []sesamstate.GroupAccount) error {
	if len(all) > maxGroupAccounts {
		return errcode.InvalidField("accounts", "at most %d", maxGroupAccounts)
	}

	old := s.Accounts
	s.Accounts = nil
	for _, a := range all {
		g, ok := tx.Groups.Find(a.Group)
		if !ok {
			return errcode.InvalidField("accounts", "no group %q", a.Group)
		}

		a.Group, a.PasswordIndex = g.ID, tx.Index
		if a.Account == "" || len(a.Account) > 255 || a.Account == s.Account {
			return errcode.InvalidField("accounts",
				"group %s needs an account of its own, with at most 255 bytes: not %q",
				g.Name, a.Account)
		}

		if slices.ContainsFunc(s.Accounts, func(b sesamstate.GroupAccount) bool { return b.Group == a.Group }) {
			return errcode.InvalidField("accounts", "group %s is named twice", g.Name)
		}

		if len(a.Password) == 0 {
			i := slices.IndexFunc(old, func(b sesamstate.GroupAccount) bool {
				return b.Group == a.Group && b.Account == a.Account
			})
			if i < 0 {
				return errcode.InvalidField("accounts", "the password of %s is needed", a.Account)
			}

			a = old[i]
		}

		s.Accounts = append(s.Accounts, a)
	}

	slices.SortFunc(s.Accounts, func(a, b sesamstate.GroupAccount) int { return cmp.Compare(a.Group, b.Group) })
	return nil
}

// describeAccounts describes accounts for the audit trail.
func describeAccounts(t *fsm.Tables, all []sesamstate.GroupAccount) (descriptions []string) {
	for _, a := range all {
		if g, ok := t.Groups.Get(a.Group); ok {
			descriptions = append(descriptions, g.Name+":"+a.Account)
		}
	}

	return descriptions
}
