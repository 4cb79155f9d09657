package removable

import (
	"context"
	"fmt"

	"bcm/agent"
	"bcm/fsm"
)

// Role returns the role of the storage. open is the role of its open store, nil while the disk is released.
func (d *Disk) Role(open agent.Keeper) agent.Keeper { return role{d, open} }

type role struct {
	disk *Disk
	open agent.Keeper
}

// Name implements [agent.Role].
func (role) Name() string { return fsm.RoleStorage }

// Do implements [agent.Role].
func (r role) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	if r.open == nil {
		return fsm.Outcome{}, fmt.Errorf("%w: the removable disk is not open", agent.ErrTryAgain)
	}

	return r.open.Do(ctx, o, progress)
}

// Keep implements [agent.Keeper].
func (r role) Keep(o fsm.Order, at fsm.Fence) {
	r.disk.change(func() { r.disk.wanted = o.Mount })
	if r.open != nil {
		r.open.Keep(o, at)
	}
}
