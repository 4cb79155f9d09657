package tokencmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

// checkEnrolment returns an error when a node could not join with the token, or when the author may
// not change the client.
func checkEnrolment(tx *fsm.Tx, e *catalog.Enrolment) error {
	if by := tx.AuthorUser(); by != nil {
		if err := tx.Access(by).Need(access.DataWrite, "a client to enrol"); err != nil {
			return err
		}
	}

	for n := range tx.Nodes.By("role", grid.RoleBackupManager) {
		if n.Understands < 5 { // see fillPruneOrder in package dispatch
			return fsm.Errorf(fsm.Conflict,
				"backup manager %s runs version %s, which can't protect the backups of clients "+
					"with an agent of their own; update it first",
				n.Name, n.Version)
		}
	}

	if e.New == nil {
		if c, ok := tx.Clients.Get(e.Client); ok {
			if err := tx.CheckAccess(tx.GuardsOf(c)...); err != nil {
				return err
			}
		}
	}

	if err := gridcmd.RemoveFormerAgent(tx, e, ""); err != nil {
		return err
	}
	if err := gridcmd.ApplyEnrolment(tx, e, ""); err != nil {
		return err
	}

	tx.Rollback()
	return nil
}
