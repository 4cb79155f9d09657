package health

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/placement"
)

// onlyManagerMachine returns a manager if all managers are on its machine, otherwise nil. The state has the keys of
// all backups, so only its copies on the storages would outlive that machine's disk.
func onlyManagerMachine(v *fsm.View) (only *fsm.Node) {
	for n := range v.Nodes.By("role", fsm.RoleManager) {
		switch {
		case n.Status == fsm.Joining: // it may have no state yet
		case !n.PresentMachine().IsKnown(), only != nil && !placement.SameMachine(only, n):
			return nil
		case only == nil:
			only = n
		}
	}

	return only
}

// checkKeys requires that the key of a task's repository is on two machines of managers, or in a copy of the state.
func (e *evaluator) checkKeys(t *JudgedTask) (ProtectionStatus, string) {
	manager, copies := e.onlyManager, e.stateCopies
	r, _ := e.View.Repositories.Get(t.restorable.Repository)
	isCopied := copies.Copy.At > fsm.ValueOf(r).CreatedAt && slices.ContainsFunc(copies.Copy.Storages, e.View.Nodes.Has)

	switch {
	case manager == nil:
	case copies.Key == nil:
		return AtRisk, "The keys to its backups would be lost with the disk of " + manager.Name +
			"; set a passphrase with bcm operator state-copies set."
	case !isCopied:
		return AtRisk, "The keys to its backups are only on " + manager.Name +
			" until the state is copied to a storage."
	}

	return Protected, ""
}
