package health

import (
	"bcm/fsm"
)

// isOneMachine reports whether the grid runs on the machine of a manager alone, and can be recovered after its
// loss. Further managers would then have nothing left to manage.
func (a *collector) isOneMachine(managerID string) bool {
	manager, ok := a.View.Nodes.Get(managerID)
	copies := a.View.StateCopies()
	isRecoverable := copies.Key != nil && copies.Copy.At != 0 && len(StateCopyAlerts(copies, a.Now)) == 0
	if !ok || !isRecoverable {
		return false
	}

	for _, role := range []string{fsm.RoleStorage, fsm.RoleBackupManager, fsm.RoleSesam} {
		for n := range a.View.Nodes.By("role", role) {
			if !sharesSystem(n, manager) {
				return false
			}
		}
	}

	return true
}

func sharesSystem(a, b *fsm.Node) bool {
	return a.PresentMachine().IsInstallationOf(b.PresentMachine())
}
