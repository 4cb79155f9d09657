package daemon

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	bucketstore "bcm/agent/storage/bucket"
	"bcm/agent/storage/bucket/s3"
	"bcm/agent/storage/disk"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command"
)

// openStore opens the place where a storage node keeps its blobs.
func openStore(ctx context.Context, c config.Config, id *agent.Identity, log hclog.Logger) (backend.Store, error) {
	dir := storeDir(c)
	b := c.Storage.Bucket
	if !b.Enabled() {
		return openDisk(c, id.Name(), log)
	}

	client, err := b.ClientConfig()
	if err != nil {
		return nil, service.Permanent(err)
	}

	store, err := bucketstore.Open(ctx, dir, bucketstore.Options{
		S3:          client,
		Cluster:     id.Cluster(),
		Node:        id.Name(),
		Lock:        b.LockMode(),
		LockFor:     b.LockPeriod(),
		Capacity:    b.Capacity,
		Prices:      fsm.BucketPrices(b.Prices),
		MinAge:      c.Storage.MinAge,
		KeepFree:    c.Storage.Reserve,
		KeepDeleted: c.Storage.KeepDeleted,
	}, log)

	switch {
	case err == nil:
		return store, nil
	case errors.Is(err, blob.ErrUnavailable), errors.Is(err, s3.ErrUnavailable), ctx.Err() != nil:
		return nil, err
	default:
		return nil, service.Permanent(err)
	}
}

func storeDir(c config.Config) string {
	return cmp.Or(c.Storage.Dir, filepath.Join(c.DataDir, "storage"))
}

// openDisk opens a store on a disk, unless the node has had another one.
func openDisk(c config.Config, name string, log hclog.Logger) (backend.Store, error) {
	binding := diskBinding(c)
	if err := cmp.Or(backend.CheckDirForDisk(binding.Dir), binding.Check()); err != nil {
		return nil, err
	}

	store, err := disk.Open(binding.Dir, disk.Options{
		Node:        name,
		MinAge:      c.Storage.MinAge,
		KeepFree:    c.Storage.Reserve,
		Spare:       disk.SpareFor(c.Storage.Reserve),
		KeepDeleted: c.Storage.KeepDeleted,
		IsRemovable: c.Storage.Removable,
	}, log)
	if err != nil {
		return nil, err
	}
	if err := binding.Record(); err != nil {
		return nil, errors.Join(err, store.Close())
	}

	return store, nil
}

func diskBinding(c config.Config) disk.Binding {
	last, _ := service.LoadEndpoints(c.DataDir) // opening the ports has failed on a damaged file
	_, err := os.Stat(filepath.Join(c.DataDir, agent.InstanceFile))
	dataDir, _ := filepath.Abs(c.DataDir)

	return disk.Binding{
		Dir:        storeDir(c),
		DataDir:    cmp.Or(dataDir, c.DataDir),
		WasStorage: err == nil && last.Storage.Advertise != "" && !c.Storage.Removable, // it starts without its disk
	}
}

// missingDiskTimeout is how long a storage without its disk tries to tell the cluster.
const missingDiskTimeout = 10 * time.Second

// explainMissingDisk tells the cluster if a storage ends with err because its disk is missing, and
// returns the error for people.
func (n *node) explainMissingDisk(ctx context.Context, err error) error {
	wrong, refused := errors.AsType[*disk.WrongDirError](err)
	if errors.Is(err, disk.ErrDirGone) {
		wrong = &disk.WrongDirError{Binding: diskBinding(n.cfg), Problem: "has disappeared"}
	} else if !refused {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, missingDiskTimeout)
	defer cancel()

	missing := fsm.MissingDisk{Dir: wrong.Dir, ConfirmFile: wrong.ConfirmFile()}
	if err := n.report(ctx, &command.LeaveNode{ID: n.identity.ID(), MissingDisk: missing}); err != nil {
		n.log.Warn("could not tell the cluster that the disk is missing", "error", err)
	}

	if !refused {
		return wrong // the disk may be back when systemd starts the node again
	}

	return service.Permanent(wrong)
}
