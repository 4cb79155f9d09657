package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Key is what the cluster knows about the key of a repository, and the way to tell it more. With
// the zero value, an engine relies on the storage alone.
type Key struct {
	File       []byte // the key file that the cluster remembers; nil if it has none
	HasBackups bool   // the cluster knows backups in the repository
	Refilling  bool   // the storage is getting the repository back from a copy

	// Propose asks the cluster to accept the key file of a new repository, and returns the one to
	// store. It may be nil.
	Propose func(ctx context.Context, file []byte) ([]byte, error)
	// Report gets the storage's key file if that opens the repository, and otherwise the problem. It
	// may be nil.
	Report func(ctx context.Context, file []byte, problem fsm.KeyProblem)
}

const (
	// keyReportTimeout is short because a run must go on without a leader. The next run reports again.
	keyReportTimeout = 5 * time.Second
	// keyDecisionTimeout is how long a first backup waits for the cluster.
	keyDecisionTimeout = 5 * time.Minute
)

// keyReporter returns [Key.Report] for an order, nil if the role has no messenger to the cluster.
func (r messagingRole) keyReporter(o fsm.Order) func(context.Context, []byte, fsm.KeyProblem) {
	if r.messenger == nil {
		return nil
	}

	return func(ctx context.Context, file []byte, problem fsm.KeyProblem) {
		newest, _ := r.messenger.Order()
		known := cmp.Or(newest.Repository, o.Repository)
		if string(problem) == known.KeyFault && (file == nil || bytes.Equal(file, known.Key)) {
			return
		}

		ctx, cancel := context.WithTimeout(ctx, keyReportTimeout)
		defer cancel()

		report := &command.ReportKey{Run: o.ID, Storage: o.Repository.Storages[0].ID}
		report.Key, report.Problem = file, problem

		if err := r.messenger.Report(ctx, report); err != nil {
			r.log.Warn("can't report the key of a repository", "namespace", known.Namespace, "error", err)
		}
	}
}

// create creates the repository of a backup, with the key that the cluster decides on. It returns the
// repository with that key.
func (r messagingRole) create(ctx context.Context, repo Repo, o fsm.Order, ev Events) (Repo, error) {
	if r.messenger != nil {
		repo.Key.Propose = func(ctx context.Context, file []byte) (_ []byte, err error) {
			ev(Event{Phase: "create", Item: "waiting for the managers to accept the new repository"})
			repo.Key.File, err = r.proposeKey(ctx, o.ID, file)

			return repo.Key.File, err
		}
	}

	r.log.Info("creating the repository", "namespace", repo.Namespace, "run", o.ID)
	if err := r.engine.Create(ctx, repo); !errors.Is(err, ErrExists) {
		return repo, err
	}

	return repo, nil
}

// proposeKey returns the first key that any backup has proposed.
func (r messagingRole) proposeKey(ctx context.Context, backup string, file []byte) ([]byte, error) {
	waiting, cancel := context.WithTimeout(ctx, keyDecisionTimeout)
	defer cancel()

	err := r.messenger.Report(waiting, &command.ProposeKey{Backup: backup, Key: file})
	for err == nil {
		newest, changed := r.messenger.Order()
		if newest.Repository != nil && newest.Repository.Key != nil {
			return newest.Repository.Key, nil
		}

		select {
		case <-changed:
		case <-waiting.Done():
			err = waiting.Err()
		}
	}

	if ctx.Err() == nil && waiting.Err() != nil {
		return nil, fmt.Errorf("the managers have not accepted the new repository within %v; "+
			"run the backup again when they have a leader", keyDecisionTimeout)
	}

	return nil, fmt.Errorf("the managers have not accepted the new repository: %w", err)
}

// withWayOut adds to the error of a backup what to do about a repository that can't take it.
func withWayOut(err error, client string) error {
	fresh := "bcm client update " + advice.Quote(client) + " --new-repository"

	switch {
	case errors.Is(err, ErrNoKey), errors.Is(err, ErrOtherKey):
		return fmt.Errorf("%w; if a copy has the right key, the cluster takes it from there; otherwise run: %s",
			err, fresh)
	case errors.Is(err, ErrCorrupt):
		return fmt.Errorf("%w; run bcm storage repository repair, and only if that fails: %s", err, fresh)
	}

	return err
}
