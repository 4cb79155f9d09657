package plan

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/placement"
)

// Assign assigns backup managers and storages to each client that has data or will have some;
// [placement.Chooser] describes how they are chosen.
func Assign(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	a := newAssignPass(v, now)
	for c := range v.Clients.All() {
		if cmd := a.assign(c); cmd != nil {
			cmds = append(cmds, cmd)
		}
	}

	return cmds, a.chooser.NextChange()
}

// assignPass decides about the clients of one view.
type assignPass struct {
	v        *fsm.View
	chooser  *placement.Chooser
	promoted map[string]bool // repositories that get another primary storage
}

func newAssignPass(v *fsm.View, now time.Time) *assignPass {
	return &assignPass{v, placement.New(v, now), make(map[string]bool)}
}

func (a *assignPass) assign(c *catalog.Client) fsm.Command {
	have, ok := a.v.Assignments.Get(c.ID)
	if !ok {
		have = &catalog.Assignment{}
	}
	if len(have.Managers)+len(have.Storages) == 0 && !a.needsAssignment(c) {
		return nil
	}

	r, ok := a.v.Repositories.Get(c.Repository)
	if !ok {
		return nil
	}

	successor := a.chooser.Replacement(r)
	if successor != "" && !a.v.IsBeingChanged(r) {
		if a.promoted[r.ID] {
			return nil
		}

		a.promoted[r.ID] = true
		return &catalogcmd.PromoteCopy{
			Repository: r.ID,
			From:       r.Index,
			Storage:    successor,
		}
	}

	managers := a.chooser.BackupManagers(c)
	storages := a.chooser.Storages(r)
	if slices.Equal(managers, have.Managers) && slices.Equal(storages, have.Storages) {
		return nil
	}

	return &catalogcmd.PutAssignment{
		Client:   c.ID,
		From:     have.Index,
		Managers: managers,
		Storages: storages,
	}
}

// needsAssignment reports whether a client without an assignment should get one.
func (a *assignPass) needsAssignment(c *catalog.Client) bool {
	for range a.v.Tasks.By("client", c.ID) {
		return true
	}

	for range a.v.Backups.By("client", c.ID) {
		return true
	}

	return false
}
