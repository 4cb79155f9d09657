package kopia

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/panics"
)

func TestPanicWhileReadingFailsTheBackup(t *testing.T) {
	var left atomic.Int32
	w := newRepository(t, Options{
		Parallel: 4,
		testHook: func() {
			if left.Add(-1) < 0 {
				panic("a bug")
			}
		},
	})

	dir := t.TempDir()
	writeRandomFiles(t, dir, 100, 100)

	for _, steps := range []int32{0, 1, 50} {
		left.Store(steps)
		_, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{}, nil)
		if !errors.As(err, new(*panics.Error)) {
			t.Errorf("after %d steps: got %v, want the panic", steps, err)
		}
	}

	left.Store(1 << 30)
	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
}

// A machine is never awake for long enough to send a whole pack.
func TestShortAttemptsAddUp(t *testing.T) {
	const size, perAttempt, attempts = 22 << 20, 17 << 20, 8

	w := newRepository(t, Options{Parallel: 1})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 1, size)

	for attempt := range int32(attempts) {
		ctx, withdraw := context.WithCancelCause(t.Context())
		var sent atomic.Int64
		w.Wrap(func(next http.Handler) http.Handler {
			return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				if sent.Add(r.ContentLength) > perAttempt {
					withdraw(agent.ErrWithdrawn)
					rw.WriteHeader(http.StatusServiceUnavailable)
					return
				}

				next.ServeHTTP(rw, r)
			})
		})

		opt := backup.BackupOptions{Run: "r1", Attempt: attempt + 1}
		snap, err := w.engine.Backup(ctx, w.repo, fsm.Source{Paths: []string{dir}}, opt, nil)
		withdraw(nil)
		w.Wrap(nil)

		if err != nil {
			continue
		}

		if attempt == 0 {
			t.Fatal("the first attempt was not interrupted")
		}

		assertSameTree(t, dir, w.restore(snap.ID))
		return
	}

	t.Errorf("the backup is not complete after %d attempts", attempts)
}
