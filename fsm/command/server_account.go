package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// setExternalGroup makes an external group give exactly the groups with those ids. On
// error, it changes nothing.
func setExternalGroup(tx *fsm.Tx, external string, ids []string) error {
	var changed []*fsm.Group
	for old := range tx.Groups.All() {
		gives := slices.Contains(ids, old.ID) && old.ServerName() != ""
		if gives == slices.Contains(old.External, external) {
			continue
		}

		g := *old
		if gives {
			g.External = table.SortedSet(append(slices.Clone(g.External), external))
		} else {
			g.External = slices.DeleteFunc(slices.Clone(g.External), func(name string) bool { return name == external })
		}

		if err := CheckGroupRank(tx, &g); err != nil {
			return err
		}
		if err := g.CheckExternal(tx.Tables); err != nil {
			return err
		}

		changed = append(changed, &g)
	}

	for _, g := range changed {
		fsm.Put(tx, tx.Groups, g)
		detail := "given to the external group "
		if !slices.Contains(g.External, external) {
			detail = "taken from the external group "
		}

		tx.AddAuditRow(fsm.ObjectRef{
			Noun: fsm.GroupSchema.Name,
			ID:   g.ID,
			Name: g.Name,
		}, detail+external)
	}

	return nil
}

const maxGroupAccounts = 64 // of one server

// setAccounts replaces the group accounts of a server. An existing account keeps its
// password when none is given.
func setAccounts(tx *fsm.Tx, s *fsm.SesamServer, all []fsm.GroupAccount) error {
	if len(all) > maxGroupAccounts {
		return fsm.InvalidField("accounts", "at most %d", maxGroupAccounts)
	}

	old := s.Accounts
	s.Accounts = nil
	for _, a := range all {
		g, ok := tx.Groups.Find(a.Group)
		if !ok {
			return fsm.UnknownField("accounts", "group", a.Group)
		}

		a.Group, a.PasswordIndex = g.ID, tx.Index
		if a.Account == "" || len(a.Account) > 255 || a.Account == s.Account {
			return fsm.InvalidField("accounts",
				"group %s needs an account of its own, with at most 255 bytes: not %q",
				g.Name, a.Account)
		}

		if slices.ContainsFunc(s.Accounts, func(b fsm.GroupAccount) bool { return b.Group == a.Group }) {
			return fsm.InvalidField("accounts", "group %s is named twice", g.Name)
		}

		if len(a.Password) == 0 {
			i := slices.IndexFunc(old, func(b fsm.GroupAccount) bool {
				return b.Group == a.Group && b.Account == a.Account
			})
			if i < 0 {
				return fsm.InvalidField("accounts", "the password of %s is needed", a.Account)
			}

			a = old[i]
		}

		s.Accounts = append(s.Accounts, a)
	}

	slices.SortFunc(s.Accounts, func(a, b fsm.GroupAccount) int { return cmp.Compare(a.Group, b.Group) })
	return nil
}

// describeAccounts describes accounts for the audit trail.
func describeAccounts(t *fsm.Tables, all []fsm.GroupAccount) (descriptions []string) {
	for _, a := range all {
		if g, ok := t.Groups.Get(a.Group); ok {
			descriptions = append(descriptions, g.Name+":"+a.Account)
		}
	}

	return descriptions
}
