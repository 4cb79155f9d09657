package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/removable"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/fsm"
)

// newRemovableDisk returns the disk of a removable storage, nil for other nodes. It outlasts the runs of the node.
func newRemovableDisk(c config.Config, log hclog.Logger) *removable.Disk {
	if !c.Storage.Removable {
		return nil
	}

	return removable.New(diskBinding(c), log.Named("storage"))
}

// openComponents creates the components of the node's roles. A removable storage has none while its disk is released.
func (n *node) openComponents(ctx context.Context) (*roleComponents, error) {
	if n.disk == nil {
		return newRoleComponents(ctx, n.roles(), n.cfg, n.identity, n.report, n.log)
	}

	if !slices.Equal(n.roles(), []string{fsm.RoleStorage}) { // each turn would interrupt the work of other roles
		return nil, usage.Errorf("storage.removable needs an agent whose only role is %s", fsm.RoleStorage)
	}
	if !n.disk.Begin(n.identity.ID()) {
		return &roleComponents{roles: []agent.Role{n.disk.Role(nil)}, log: n.log}, nil
	}

	p, err := newRoleComponents(ctx, n.roles(), n.cfg, n.identity, n.report, n.log)
	if err != nil {
		return nil, err
	}
	if err := diskBinding(n.cfg).RecordOwner(n.identity.ID()); err != nil {
		return nil, errors.Join(err, p.close())
	}

	p.roles[0] = n.disk.Role(p.roles[0].(agent.Keeper))

	return p, nil
}

// watchRemovableDisk ends a run of the node when it must open or release its disk.
func (n *node) watchRemovableDisk(ctx context.Context) error {
	if n.components.store == nil {
		return n.disk.Watch(ctx, n.identity.ID(), nil)
	}

	probing, stop := context.WithCancel(ctx)
	defer stop()

	// A fault of this disk is not one of the node: the disk may just have been pulled.
	watcher := newDiskWatcher(n.managers, n.log, storeDir(n.cfg))
	watcher.Report = func(_ context.Context, fault string) {
		if fault != "" && probing.Err() == nil {
			n.disk.Fail(fault)
		}
	}
	go watcher.Run(probing)

	return n.disk.Watch(ctx, n.identity.ID(), n.components.housekeeper.HasReported)
}

// surviveDisk lets a removable storage go on without its store if a run has ended because of the disk.
func (n *node) surviveDisk(ctx context.Context, err error) error {
	isOfNode := errors.Is(err, agent.ErrJournal) || ctx.Err() != nil
	if err == nil || isOfNode || !n.disk.Report().IsOpen || errors.Is(err, agent.ErrRestart) {
		return err
	}

	if !errors.Is(err, disk.ErrDirGone) { // the next look notices that
		n.disk.Fail(err.Error())
	}

	return fmt.Errorf("%w: %w", agent.ErrRestart, err)
}
