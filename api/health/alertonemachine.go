package health

import (
	"slices"

	"bcm/api/alerttype"
	"bcm/api/model"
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

// checkTasksOnManagers reports users who could take over the grid, because their tasks run as root beside a manager.
func (a *collector) checkTasksOnManagers() {
	for manager := range a.View.Nodes.By("role", fsm.RoleManager) {
		agents := a.taskRunnersBeside(manager)
		if len(agents) == 0 {
			continue
		}

		users := a.usersWhoMayOnlyRunTasks()
		if len(users) == 0 {
			return
		}

		a.add(problem{
			severity: notice,
			kind:     alerttype.ManagerRunsTasks,
			impact:   ImpactOther,
			object:   model.ObjectOf(a.View.Nodes.Name(), manager.ID, manager.Name),
			harm:     "More people than the administrators can control the whole grid: " + joinNames(users),
			cause:    "They may create tasks, whose commands run as root on the machine of manager " + manager.Name,
			nextStep: "Move backup managers to another machine, and give a client on this one an access list. " +
				"The agents there: " + joinNames(agents),
			command: "bcm node add NAME --roles backup-manager",
		})
	}
}

// taskRunnersBeside returns the names of the agents that run tasks on the machine of a manager.
func (a *collector) taskRunnersBeside(manager *fsm.Node) (names []string) {
	for _, role := range []string{fsm.RoleBackupManager, fsm.RoleClient} {
		for n := range a.View.Nodes.By("role", role) {
			if sharesSystem(n, manager) && a.Sees(n) {
				names = append(names, n.Name)
			}
		}
	}

	slices.Sort(names)
	return names
}

// usersWhoMayOnlyRunTasks returns the names of the users who may change tasks, but not the cluster.
func (a *collector) usersWhoMayOnlyRunTasks() (names []string) {
	for u := range a.View.Users.All() {
		access := a.View.Access(u)
		if access.May(fsm.DataWrite) && !access.May(fsm.ClusterWrite) {
			names = append(names, u.Name)
		}
	}

	slices.Sort(names)
	return names
}
