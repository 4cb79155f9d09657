package daemon

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/diskwatch"
	"bcm/api/agentclient"
	"bcm/cluster/raftstore"
	"bcm/fsm/dispatch"
	"bcm/internal/backoff"
)

// watchDisk watches the disk of a manager until ctx ends. It is impatient, because a leader whose disk
// hangs holds up the whole grid.
func (m *manager) watchDisk(ctx context.Context) {
	w := diskwatch.Watcher{
		Dirs:     []string{m.cfg.DataDir},
		Every:    time.Second,
		Patience: 5 * time.Second,
		Probe:    diskwatch.Probe,
		Log:      m.log,
		Report:   func(_ context.Context, fault string) { m.node.RecordDiskFault(m.identity.ID(), fault) },
	}

	w.Run(ctx)
}

// newDiskWatcher returns a watcher that reports to the managers. It is patient, because backups keep
// disks busy.
func newDiskWatcher(managers *agentclient.Client, log hclog.Logger, dirs ...string) *diskwatch.Watcher {
	return &diskwatch.Watcher{
		Dirs:     dirs,
		Every:    3 * time.Second,
		Patience: 20 * time.Second,
		Probe:    diskwatch.Probe,
		Log:      log,
		Report: func(ctx context.Context, fault string) {
			if err := managers.ReportDiskFault(ctx, fault); err != nil {
				log.Debug("could not report the state of the disk", "error", err)
			}
		},
	}
}

// writeError is the error of a node that had to close its files, because their content is unknown after
// a failed write.
type writeError struct {
	error
	watcher *diskwatch.Watcher // of its data directory
}

func (e *writeError) Unwrap() error { return e.error }

// markWriteError turns the error of a failed write into a [writeError].
func (m *manager) markWriteError(err error) error {
	if !errors.Is(err, raftstore.ErrStorage) && !errors.Is(err, agent.ErrJournal) {
		return err
	}

	orders := dispatch.Orders(m.state.Now(), m.identity.ID()) // the node may have stopped before it had a view
	managers := agentclient.New(m.identity.Holder, orders.Managers, nil)

	return &writeError{err, newDiskWatcher(managers, m.log, m.cfg.DataDir)}
}

// markWriteError turns the error of a failed write into a [writeError].
func (n *node) markWriteError(err error) error {
	if !errors.Is(err, agent.ErrJournal) {
		return err
	}

	return &writeError{err, newDiskWatcher(n.managers, n.log, n.cfg.DataDir)}
}

// keepRunning runs a node until ctx ends or it can't go on. It starts the node again at a new address, and
// after a failed write as soon as the disk works. Until then it tells the managers what is wrong.
func keepRunning(ctx context.Context, log hclog.Logger, run func(context.Context) error) error {
	for {
		running, stop := context.WithCancel(ctx)
		err := run(running)
		stop()

		if errors.Is(err, errAddressChanged) {
			continue
		}
		if errors.Is(err, agent.ErrRestart) {
			log.Info(err.Error())
			if ctx.Err() != nil {
				return nil //nolint:nilerr // the node was told to stop
			}

			continue
		}

		failed, ok := errors.AsType[*writeError](err)
		if !ok || ctx.Err() != nil {
			return err
		}

		log.Error("the node has closed its files and ports", "error", err)
		hadFault := failed.watcher.Await(ctx)
		if !hadFault && !errors.Is(err, syscall.EROFS) && !errors.Is(err, syscall.ENOSPC) {
			return err // the files are damaged, so waiting doesn't help
		}
		if backoff.Sleep(ctx, time.Second) != nil {
			return nil //nolint:nilerr // the node was told to stop
		}

		log.Info("the disk works again; opening the node")
	}
}
