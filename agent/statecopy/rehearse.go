package statecopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki/kit"
)

// rehearse recovers a manager from the newest copy, in a temporary directory. It returns the
// command that records the result.
func (k *Keeper) rehearse(term context.Context, v *fsm.View, s fsm.StateCopies) (fsm.Command, error) {
	ctx, cancel := context.WithTimeout(term, rehearsalTimeout)
	defer cancel()

	cmd := &command.RecordRehearsal{
		Recipient: s.Key.Recipient,
		Rehearsal: fsm.StateRehearsal{Copy: s.Copy.Name, CopyAt: s.Copy.At},
	}

	err := k.checkSpace(s.Copy.Bytes + 2*s.Copy.State)
	if err == nil {
		cmd.Rehearsal.Storage, err = k.recoverFromCopy(ctx, v, s)
	}

	if err != nil {
		cmd.Rehearsal.Error = err.Error()
		return cmd, err
	}

	k.cfg.Log.Info("recovery rehearsed", "copy", s.Copy.Name)
	return cmd, nil
}

func (k *Keeper) recoverFromCopy(ctx context.Context, v *fsm.View, s fsm.StateCopies) (storage string, err error) {
	key, err := k.openKey(s)
	if err != nil {
		return "", err
	}

	dir, err := os.MkdirTemp(k.cfg.Dir, "rehearsal-*")
	if err != nil {
		return "", err
	}
	defer k.remove(dir)

	file := filepath.Join(dir, "copy")
	if storage, err = k.fetch(ctx, v, s, file); err != nil {
		return "", err
	}
	if err := checkKey(file, key.Lock); err != nil {
		return storage, err
	}

	return storage, k.cfg.Recover(ctx, file, key, filepath.Join(dir, "manager"), v.WantedTrust())
}

// fetch downloads the newest copy from one of its storages. It tries the storage of the last
// rehearsal last, so that all of them are tested in turn.
func (k *Keeper) fetch(ctx context.Context, v *fsm.View, s fsm.StateCopies, file string) (storage string, err error) {
	var errs []error
	ids := rehearsalSources(v, s.Copy.Storages)
	slices.SortStableFunc(ids, func(a, b string) int {
		switch s.Rehearsal.Storage {
		case a:
			return 1
		case b:
			return -1
		}

		return 0
	})

	for _, id := range ids {
		n, ok := v.Nodes.Get(id)
		if !ok {
			continue
		}

		ctx, c, err := k.client(ctx, v, n)
		if err == nil {
			err = fetchFrom(ctx, c, s.Copy.Name, file)
		}
		if err == nil {
			return id, nil
		}

		errs = append(errs, fmt.Errorf("%s: %w", n.Name, err))
	}

	notFound := fmt.Errorf("no storage returned the copy %s", s.Copy.Name)
	return "", errors.Join(slices.Insert(errs, 0, notFound)...)
}

// rehearsalSources returns the storages in buckets, or all if there is none. After the loss of a site
// only the bucket is left, so a good copy on a disk must not hide that the bucket has none.
func rehearsalSources(v *fsm.View, storageIDs []string) []string {
	buckets := slices.DeleteFunc(slices.Clone(storageIDs), func(id string) bool {
		n, ok := v.Nodes.Get(id)
		return !ok || !n.InBucket()
	})
	if len(buckets) > 0 {
		return buckets
	}

	return slices.Clone(storageIDs)
}

func fetchFrom(ctx context.Context, c *blob.Client, name, file string) error {
	return c.Fetch(ctx, name, func(_ blob.Info, from io.Reader) error {
		f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}

		_, err = io.Copy(f, from)
		return errors.Join(err, f.Close())
	})
}

// checkKey returns an error if the private key in the copy isn't the one that the passphrase
// opens.
func checkKey(file string, lock kit.Lock) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	copied, err := kit.Read(f)
	if err != nil {
		return err
	}
	if copied.Recipient != lock.Recipient || !bytes.Equal(copied.Identity, lock.Identity) {
		return fmt.Errorf("%w: its key is not the one created for the passphrase", kit.ErrDamaged)
	}

	return nil
}
