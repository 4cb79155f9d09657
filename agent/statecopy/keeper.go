package statecopy

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
	"bcm/internal/remove"
	"bcm/pki"
	"bcm/pki/kit"
)

// Cluster is the part of the managers' interface that a [Keeper] uses.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// Config configures a [Keeper]. All fields except StorageTimeout and TimeIsSure are required.
type Config struct {
	Cluster Cluster
	Key     pki.Key      // of the cluster
	Peers   *agent.Peers // connects to the storages
	// Dir is for temporary files.
	Dir string
	// Contents returns the contents of a copy except the state and [kit.Contents.Proof].
	Contents func(v *fsm.View) (kit.Contents, error)
	// Recover recovers a manager in dir from the kit in a file and checks that its state is the
	// one named in the kit, and that nodes with this trust accept it.
	Recover func(ctx context.Context, file string, key *kit.Key, dir string, nodes fsm.Trust) error
	// TimeIsSure reports whether copies may be deleted because of their age.
	TimeIsSure func() bool
	// FreeBytes returns how many bytes can be written to the disk of Dir.
	FreeBytes      func() (int64, error)
	StorageTimeout time.Duration // how long a call waits for a storage that doesn't answer; 0 means 1 minute
	Log            hclog.Logger
}

// Keeper makes copies of the state and rehearses recoveries while its manager leads.
type Keeper struct{ cfg Config }

// temporaryNames matches all that a keeper creates in [Config.Dir].
var temporaryNames = regexp.MustCompile(`^(copy|rehearsal)-\d+$`)

// New returns a keeper. It deletes what an earlier process has left in [Config.Dir]: parts
// of copies, and recovered managers with the cluster's secrets.
func New(cfg Config) *Keeper {
	if cfg.StorageTimeout == 0 {
		cfg.StorageTimeout = time.Minute
	}

	if _, err := remove.Leftovers(cfg.Dir, temporaryNames); err != nil {
		cfg.Log.Warn("temporary files of copies of the state were not deleted", "error", err)
	}

	return &Keeper{cfg}
}

const (
	// actor is the author of the keeper's commands in the audit trail.
	actor = "system:state"
	// minInterval is the minimum interval between two checks, because a busy log changes the state
	// all the time.
	minInterval = time.Second
	// maxInterval is the maximum interval, because clocks can change.
	maxInterval = 10 * time.Minute
	// recordRetry is the wait before another attempt to record a result.
	recordRetry = time.Minute
	// copyTimeout and rehearsalTimeout are the time limits of one attempt.
	copyTimeout      = 30 * time.Minute
	rehearsalTimeout = 2 * time.Hour
)

// Run makes copies and rehearses recoveries whenever they are due. It is a task of the leader and
// returns when the term ends.
func (k *Keeper) Run(term context.Context) error {
	for term.Err() == nil {
		v, err := k.cfg.Cluster.View(term, fsm.Local())
		if err != nil {
			return err
		}

		next := k.runDueTask(term, v, time.Now())
		awaitChange(term, v, next)
		_ = backoff.Sleep(term, minInterval) // the loop checks term
	}

	return nil
}

// runDueTask does one task that is due and returns when to call it again.
func (k *Keeper) runDueTask(term context.Context, v *fsm.View, now time.Time) time.Duration {
	if n := awaitingDisk(v); n != nil { // a person may be waiting for it
		k.record(term, k.endTurn(term, v, n))
		return 0
	}

	s, next := v.StateCopies(), maxInterval
	if awaitsFirstStorage(v, s) {
		return next
	}

	tasks := []struct {
		due     func() (table.Time, bool)
		run     func(context.Context, *fsm.View, fsm.StateCopies) (fsm.Command, error)
		failure string // log message
	}{
		{
			due:     s.CopyDueAt,
			run:     k.copyState,
			failure: "the state was not copied to the storages",
		},
		{
			due:     s.RehearsalDueAt,
			run:     k.rehearse,
			failure: "the rehearsal of a recovery failed",
		},
	}

	for _, task := range tasks {
		at, ok := task.due()
		if !ok {
			continue
		}

		if left := at.Time().Sub(now); left > 0 {
			next = min(next, left)
			continue
		}

		cmd, err := task.run(term, v, s)
		if term.Err() != nil {
			return 0 // the next leader starts again
		}
		if err != nil {
			k.cfg.Log.Warn(task.failure, "error", err)
		}

		k.record(term, cmd)
		return 0
	}

	return next
}

// awaitsFirstStorage reports whether a copy has failed in a grid without storages. More attempts would only lengthen
// the pause before the one that can succeed.
func awaitsFirstStorage(v *fsm.View, s fsm.StateCopies) bool {
	hasNoStorage := v.Nodes.Count("role", fsm.RoleStorage) == 0
	hasOnlyFailed := s.Copy.At == 0 && s.Copying.Failures > 0

	return hasNoStorage && hasOnlyFailed && !s.Copying.Wanted
}

// record writes a result to the state. It retries while the managers accept no changes, because
// without the result the same task would be due again at once.
func (k *Keeper) record(term context.Context, cmd fsm.Command) {
	for {
		_, err := k.cfg.Cluster.Apply(term, actor, cmd)
		if err == nil || term.Err() != nil {
			return
		}

		k.cfg.Log.Warn("the result of work on copies of the state can't be recorded", "error", err)
		if fsm.CodeOf(err) == fsm.Conflict { // the passphrase was changed meanwhile, or a disk was unmounted
			return
		}

		_ = backoff.Sleep(term, recordRetry) // the next round checks term
	}
}

// remove deletes temporary files.
func (k *Keeper) remove(path string) {
	if err := remove.Tree(path); err != nil {
		k.cfg.Log.Warn("temporary files of copies of the state were not deleted", "path", path, "error", err)
	}
}

// checkSpace creates the keeper's directory. It refuses tasks that would fill the disk, which also
// has the manager's log.
func (k *Keeper) checkSpace(need int64) error {
	const mega = 1 << 20
	if err := os.MkdirAll(k.cfg.Dir, 0o700); err != nil {
		return err
	}

	free, err := k.cfg.FreeBytes()
	if err != nil {
		return err
	}
	if need += 16 * mega; free < need {
		return fmt.Errorf("the leader's disk has too little free space: %d MB are needed, %d MB are free",
			need/mega, max(free, 0)/mega)
	}

	return nil
}

// client returns a client for the copies on a storage. With the fence, a storage that doesn't
// know the leader's rights yet answers "try again" instead of refusing.
func (k *Keeper) client(ctx context.Context, v *fsm.View, n *fsm.Node) (context.Context, *blob.Client, error) {
	c, err := blob.NewClient(k.cfg.Peers.Client(n.ID), []string{"https://" + n.Addresses.Storage}, fsm.StateNamespace,
		blob.Options{OutageTimeout: k.cfg.StorageTimeout, Log: k.cfg.Log.With("storage", n.Name)})
	fence := blob.Fence{Epoch: v.Epoch()}
	if row, ok := v.Settings.Get(fsm.StateCopiesSetting); ok {
		fence.Index = row.Index
	}

	return blob.WithFence(ctx, fence), c, err
}

// awaitChange waits until the view is outdated, d has passed, or ctx ends.
func awaitChange(ctx context.Context, v *fsm.View, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-v.Stale():
	case <-t.C:
	case <-ctx.Done():
	}
}
