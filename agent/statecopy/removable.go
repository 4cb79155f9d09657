package statecopy

import (
	"context"
	"errors"
	"io"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
)

// awaitingDisk returns a removable disk whose turn lacks only the state, or nil.
func awaitingDisk(v *fsm.View) *fsm.Node {
	for n := range v.RemovableDisks() {
		if n.Removable.Turn.AwaitsState() && n.Serves() {
			return n
		}
	}

	return nil
}

// endTurn stores a new copy of the state on a removable disk. It returns the command that records the result.
func (k *Keeper) endTurn(term context.Context, v *fsm.View, n *fsm.Node) fsm.Command {
	ctx, cancel := context.WithTimeout(term, copyTimeout)
	defer cancel()

	s, cmd := v.StateCopies(), &command.EndTurn{Storage: n.ID, Mount: n.Removable.Mount}
	if s.Key == nil { // the alert no_state_copies says so
		return cmd
	}

	file, stateCopy, err := k.writeCopy(v, s)
	if err == nil {
		defer k.remove(file.path)

		err = k.onStorage(ctx, v, n, func(ctx context.Context, c *blob.Client) error {
			return k.storeOnDisk(ctx, c, s, stateCopy.Name, file)
		})
	}

	cmd.HasState = err == nil
	if err != nil {
		cmd.Error = err.Error()
	}

	return cmd
}

// storeOnDisk deletes older copies only when the disk has returned the new one.
func (k *Keeper) storeOnDisk(ctx context.Context, c *blob.Client, s fsm.StateCopies, name string, file fileBody) error {
	stored, err := c.Put(ctx, name, file, false)
	if err != nil {
		return err
	}

	err = c.Fetch(blob.FromMedium(ctx), name, func(_ blob.Info, body io.Reader) error {
		return backend.CopyChecked(io.Discard, body, int64(file.size), stored.Sum)
	})
	if err != nil || k.cfg.TimeIsSure != nil && !k.cfg.TimeIsSure() {
		return err
	}

	err = k.pruneStorage(ctx, c, s, true)
	if err != nil && !errors.Is(err, blob.ErrTooYoung) {
		k.cfg.Log.Warn("old copies of the state can't be deleted from a removable disk", "error", err)
	}

	return nil
}
