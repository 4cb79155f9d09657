package daemon

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/agent/backup/kopia"
	"bcm/agent/folders"
	"bcm/agent/sesam"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/cmd/bcm/config"
	"bcm/fsm"
)

// roleComponents holds the components of a node's roles. Those of roles that it lacks are nil.
type roleComponents struct {
	roles         []agent.Role
	engine        backup.Engine
	store         backend.Store
	diskID        uint64 // of the store
	storageServer *storage.Server
	log           hclog.Logger

	sesamRole   *sesam.Role
	housekeeper *storage.Housekeeper

	listFolder func(context.Context, string) fsm.FolderListing
}

// newRoleComponents creates the components for the roles. They call report to tell the cluster
// about changes that they notice outside of an order.
func newRoleComponents(
	ctx context.Context,
	roles []string,
	c config.Config,
	id *agent.Identity,
	report func(context.Context, fsm.Command) error,
	log hclog.Logger,
) (*roleComponents, error) {
	p := &roleComponents{log: log}
	for _, r := range roles {
		switch r {
		case fsm.RoleBackupManager, fsm.RoleClient:
			p.listFolder = folders.New().List
			cache := filepath.Join(c.DataDir, "cache")
			p.engine = kopia.New(kopia.Options{Log: log.Named("engine"), CacheDir: cache})
			p.roles = append(p.roles, backup.New(backup.Config{
				Role:           r,
				Node:           id.Name(),
				Engine:         p.engine,
				Identity:       id.Holder,
				CacheDir:       cache,
				Scratch:        cmp.Or(c.Backup.ScratchDir, filepath.Join(c.DataDir, "scratch")),
				Recheck:        c.Backup.Recheck,
				Log:            log.Named("backup"),
				RestoreFolders: c.Backup.RestoreFolders,
				RestoreRecords: filepath.Join(c.DataDir, "restores"),
				DrillChecks:    c.Backup.DrillChecks,
			}))
		case fsm.RoleSesam:
			p.sesamRole = sesam.New(sesam.Config{
				Report:      report,
				Host:        c.Sesam.Host(),
				Log:         log.Named("sesam"),
				Node:        id.ID(),
				DialManager: tunnelDialer(id),
			})

			p.roles = append(p.roles, p.sesamRole)
		case fsm.RoleStorage:
			store, err := openStore(ctx, c, id, log.Named("storage"))
			if err != nil {
				return nil, errors.Join(err, p.close())
			}

			grants := new(storage.Grants)
			p.store = store
			if !c.Storage.Bucket.Enabled() {
				p.diskID = agent.DiskID(cmp.Or(c.Storage.Dir, filepath.Join(c.DataDir, "storage")))
			}

			p.housekeeper = storage.NewHousekeeper(store, report, log.Named("storage"))
			way := &storage.RightOfWay{}
			p.storageServer = storage.NewServer(storage.Config{
				RightOfWay: way,
				Store:      store,
				Grants:     grants,
				Peer:       id.Holder.PeerID,
				Log:        log.Named("storage"),
			})

			p.roles = append(p.roles, storage.New(storage.RoleConfig{
				Store:       store,
				Grants:      grants,
				Housekeeper: p.housekeeper,
				RightOfWay:  way,
				Peers:       agent.NewPeers(id.Holder),
				Rates:       storage.Rates{Scrub: c.Storage.ScrubRate, Copy: c.Storage.CopyRate},
				Log:         log.Named("storage"),
			}))
		}
	}

	return p, nil
}

func (p *roleComponents) close() error {
	var errs []error
	if p.engine != nil {
		errs = append(errs, p.engine.Close())
	}
	if p.store != nil {
		errs = append(errs, p.store.Close())
	}
	if p.sesamRole != nil {
		p.sesamRole.Close()
	}

	return errors.Join(errs...)
}

// capacity returns the space and the state of a storage.
func (p *roleComponents) capacity() fsm.Capacity {
	if p.store == nil {
		return fsm.Capacity{}
	}

	capacity, err := p.store.Capacity()
	if err != nil {
		p.log.Warn("reading the storage's capacity failed", "error", err)
	}

	capacity.DiskID = p.diskID
	return p.housekeeper.Capacity(capacity)
}
