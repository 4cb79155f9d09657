package sesamcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/table"
)

// setExternalGroup makes an external group give exactly the groups with those ids. On
// error, it changes nothing.
func setExternalGroup(tx *fsm.Tx, external string, ids []string) error {
	var changed []*access.Group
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

		if err := accesscmd.CheckGroupRank(tx, &g); err != nil {
			return err
		}
		if err := g.CheckExternal(); err != nil {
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

		tx.AddAuditRow(audit.Object{
			Noun: access.GroupSchema.Name,
			ID:   g.ID,
			Name: g.Name,
		}, detail+external)
	}

	return nil
}
