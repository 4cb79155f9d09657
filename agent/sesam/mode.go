package sesam

import (
	"context"
	"errors"
	"fmt"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

const modePath = rest.PathExtension + "cluster-mode"

// modeRetry is the pause after a failed change of the mode.
const modeRetry = 15 * time.Second

// readMode returns the cluster mode that a server has.
func readMode(ctx context.Context, c *rest.Client) (fsm.ClusterMode, error) {
	v, err := c.Get(ctx, modePath)
	return fsm.ClusterMode(v.Object().Text("mode")), err
}

// keepMode gives the server the ordered cluster mode. If it can't, the server lacks that capability.
func (w *watch) keepMode(ctx context.Context, s *serverState, want fsm.ClusterMode) {
	got, err := readMode(ctx, w.Client)
	if err == nil && want != "" && got != want {
		if w.modeErr == nil || time.Since(w.modeSetAt) >= modeRetry {
			w.modeErr, w.modeSetAt = w.setMode(ctx, want), time.Now()
		}
		err = w.modeErr
	}

	switch {
	case err == nil:
		w.modeErr = nil
		delete(s.missingCapabilities, fsm.CanClusterMode)
	case errors.Is(err, rest.ErrUnsupported):
		s.missingCapabilities[fsm.CanClusterMode] = "the server has no cluster mode: " +
			"only the cluster records that it is managed"
	default:
		s.missingCapabilities[fsm.CanClusterMode] = "the cluster mode can't be set: " + err.Error()
	}
}

// setMode sets the cluster mode, and reads it back.
func (w *watch) setMode(ctx context.Context, want fsm.ClusterMode) error {
	// A node that is cut off from the cluster may have an old order, and must not undo the work of its successor.
	if confirmed := w.cfg.Report(ctx, &command.ConfirmRead{ID: w.Access.ID}) == nil; !confirmed {
		return nil
	}
	if _, err := w.Post(ctx, modePath, map[string]any{"mode": want}); err != nil {
		return err
	}

	got, err := readMode(ctx, w.Client)
	if err == nil && got != want {
		return fmt.Errorf("the server accepts %q, but still reports %q", want, got)
	}

	return err
}
