package plan

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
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

	return cmds, earlier(a.chooser.NextChange(), a.chooser.NextRecheck())
}

// assignPass decides about the clients of one view.
type assignPass struct {
	v       *fsm.View
	chooser *placement.Chooser
	moving  map[string]bool // repositories for which the pass has a command of their own
}

func newAssignPass(v *fsm.View, now time.Time) *assignPass {
	return &assignPass{v, placement.New(v, now), make(map[string]bool)}
}

func (a *assignPass) assign(c *fsm.Client) fsm.Command {
	have, ok := a.v.Assignments.Get(c.ID)
	if !ok {
		have = &fsm.Assignment{}
	}
	if len(have.Managers)+len(have.Storages) == 0 && !a.needsAssignment(c) {
		return nil
	}

	r, ok := a.v.Repositories.Get(c.Repository)
	if !ok {
		return nil
	}

	if promote := a.promotion(r); promote != nil {
		return a.once(r, promote)
	}

	managers := a.chooser.BackupManagers(c)
	storages := a.chooser.Storages(r)
	if slices.Equal(managers, have.Managers) && slices.Equal(storages, have.Storages) {
		return a.placeFormer(c)
	}

	return &command.PutAssignment{
		Client:   c.ID,
		From:     have.Index,
		Managers: managers,
		Storages: storages,
	}
}

// promotion returns the command that replaces the primary storage, nil if that should stay.
func (a *assignPass) promotion(r *fsm.Repository) fsm.Command {
	successor := a.chooser.Replacement(r)
	if successor == "" || a.v.IsBeingChanged(r) {
		return nil
	}

	return &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: successor}
}

// once returns the command, unless another client of the repository has caused one already.
func (a *assignPass) once(r *fsm.Repository, cmd fsm.Command) fsm.Command {
	if a.moving[r.ID] {
		return nil
	}

	a.moving[r.ID] = true
	return cmd
}

// placeFormer returns the next step that brings the former repositories of a client onto the right
// storages. Those that other clients still write to move with the assignments of those clients.
func (a *assignPass) placeFormer(c *fsm.Client) fsm.Command {
	for _, id := range c.Former {
		r, ok := a.v.Repositories.Get(id)
		if !ok || a.v.CountWriters(id) > 0 {
			continue
		}
		if promote := a.promotion(r); promote != nil {
			return a.once(r, promote)
		}

		storages := a.chooser.Storages(r)
		if len(storages) == 0 || slices.Equal(storages, r.Storages) {
			continue
		}
		if slices.Index(r.Storages, storages[0]) == 0 || !a.v.IsBeingChanged(r) {
			return a.once(r, &command.PlaceVolume{ID: id, From: r.Index, Storages: storages})
		}
	}

	return nil
}

// needsAssignment reports whether a client without an assignment should get one.
func (a *assignPass) needsAssignment(c *fsm.Client) bool {
	for range a.v.Tasks.By("client", c.ID) {
		return true
	}

	for range a.v.Backups.By("client", c.ID) {
		return true
	}

	return len(c.Former) > 0
}
