package statecopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/pki"
	"bcm/pki/kit"
)

// copiesWanted is the number of storages that get a copy, if there are enough.
const copiesWanted = 2

// copyState makes a copy of the state and sends it to storages. It returns the command that
// records the result.
func (k *Keeper) copyState(term context.Context, v *fsm.View, s fsm.StateCopies) (fsm.Command, error) {
	ctx, cancel := context.WithTimeout(term, copyTimeout)
	defer cancel()

	cmd := &command.RecordStateCopy{Recipient: s.Key.Recipient}
	file, stateCopy, err := k.writeCopy(v, s)
	if err == nil {
		defer k.remove(file.path)
		stateCopy.Storages, err = k.send(ctx, v, s, file, stateCopy.Name)
	}

	if len(stateCopy.Storages) > 0 {
		cmd.Copy = &stateCopy
		k.cfg.Log.Info("the state was copied to storages", "copy", stateCopy.Name, "bytes", stateCopy.Bytes,
			"storages", len(stateCopy.Storages))
		k.prune(ctx, v, s, stateCopy)
	}

	if err != nil {
		cmd.Error = err.Error()
	}

	return cmd, err
}

// writeCopy writes the copy to a file.
func (k *Keeper) writeCopy(v *fsm.View, s fsm.StateCopies) (file fileBody, stateCopy fsm.StateCopy, err error) {
	if err := k.checkSpace(2 * s.Copy.Bytes); err != nil {
		return file, stateCopy, err
	}

	key, err := k.openKey(s)
	if err != nil {
		return file, stateCopy, err
	}

	c, err := k.cfg.Contents(v)
	if err != nil {
		return file, stateCopy, err
	}

	c.Proof = key.Proof()
	stateCopy = fsm.StateCopy{Name: Name(c.CreatedAt, c.Index), Index: c.Index}
	f, err := os.CreateTemp(k.cfg.Dir, "copy-*")
	if err != nil {
		return file, stateCopy, err
	}

	err = kit.Write(f, key.Lock, c, func(w io.Writer) error {
		count := &countingWriter{Writer: w}
		defer func() { stateCopy.State = count.n }()
		return v.WriteSnapshot(count)
	})

	if info, errStat := f.Stat(); errStat == nil {
		stateCopy.Bytes = info.Size()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return file, stateCopy, errors.Join(err, os.Remove(f.Name()))
	}

	return fileBody{f.Name(), int(stateCopy.Bytes)}, stateCopy, nil
}

// openKey returns the key pair of the copies.
func (k *Keeper) openKey(s fsm.StateCopies) (*kit.Key, error) {
	secret, err := pki.Open(k.cfg.Key, fsm.StateKeyContext, s.Key.Secret)
	if err != nil {
		return nil, fmt.Errorf("the private key of the copies: %w; set the passphrase again", err)
	}
	return kit.Lock{Recipient: s.Key.Recipient, Identity: s.Key.Identity}.WithSecret(string(secret))
}

// send stores a copy in every bucket, and on further storages until copiesWanted have it. It returns
// the storages that have the copy, and an error if they are too few or a bucket is not among them.
func (k *Keeper) send(
	ctx context.Context,
	v *fsm.View,
	s fsm.StateCopies,
	file fileBody,
	name string,
) (storageIDs []string, err error) {
	const maxDiskTries = 2 * copiesWanted
	all, online := storagesOf(v)
	if len(all) == 0 {
		return nil, errors.New("the grid has no storage; copies of the state need at least one, preferably two")
	}

	var errs []error
	diskTries := 0

	for _, n := range rankStorages(online, s.Copy.Storages) {
		if !n.InBucket() {
			diskTries++
			if diskTries > maxDiskTries || len(storageIDs) >= copiesWanted {
				break
			}
		}

		err := k.onStorage(ctx, v, n, func(ctx context.Context, c *blob.Client) error {
			_, err := c.Put(ctx, name, file, false)
			return err
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", n.Name, err))
			continue
		}

		storageIDs = append(storageIDs, n.ID)
	}

	if err := checkReached(all, online, storageIDs); err != nil {
		return storageIDs, errors.Join(slices.Insert(errs, 0, err)...)
	}

	return storageIDs, nil
}

// errNotServing says that a storage went offline or was removed while it should take a copy.
var errNotServing = errors.New("the storage is no longer online")

// storageWork is a series of calls to one storage.
type storageWork func(context.Context, *blob.Client) error

// onStorage gives its work up as soon as the cluster knows that the storage is gone: a recovered state takes all lost
// storages for online at first.
func (k *Keeper) onStorage(ctx context.Context, v *fsm.View, n *fsm.Node, work storageWork) error {
	err := k.atAddress(ctx, v, n, work)
	if moved, ok := errors.AsType[*movedError](err); ok {
		return k.atAddress(ctx, v, moved.node, work)
	}

	return err
}

// movedError says that a storage has come back at another address.
type movedError struct{ node *fsm.Node }

func (e *movedError) Error() string { return "the storage has moved to " + e.node.Addresses.Storage }

func (k *Keeper) atAddress(ctx context.Context, v *fsm.View, n *fsm.Node, work storageWork) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	go func() { cancel(k.awaitLoss(ctx, n)) }()

	fenced, c, err := k.client(ctx, v, n)
	if err != nil {
		return err
	}

	if err := work(fenced, c); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}

	return nil
}

// awaitLoss returns an error when a storage no longer serves at its known address, or when ctx ends.
func (k *Keeper) awaitLoss(ctx context.Context, known *fsm.Node) error {
	for {
		v, err := k.cfg.Cluster.View(ctx, fsm.Local())
		if err != nil {
			return err
		}

		n, ok := v.Nodes.Get(known.ID)
		if !ok || !n.Serves() {
			return errNotServing
		}
		if n.Addresses.Storage != known.Addresses.Storage {
			return &movedError{n}
		}

		if err := backoff.Sleep(ctx, minInterval); err != nil {
			return err
		}
	}
}

// checkReached returns an error unless enough storages and all buckets have a copy.
func checkReached(all, online []*fsm.Node, storageIDs []string) error {
	if want := min(copiesWanted, len(all)); len(storageIDs) < want {
		return fmt.Errorf("%d of %d storages have the copy (%d online)", len(storageIDs), want, len(online))
	}

	for _, n := range all {
		if n.InBucket() && !slices.Contains(storageIDs, n.ID) {
			return fmt.Errorf("the copy did not reach the bucket of storage %s", n.Name)
		}
	}

	return nil
}

// storagesOf returns the storages in active use, and those of them that can take a copy now.
func storagesOf(v *fsm.View) (all, online []*fsm.Node) {
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if n.Mode != fsm.Active || n.Status == fsm.Left || n.Addresses.Storage == "" {
			continue
		}
		if n.InBucket() && !n.Bucket.Owner {
			continue
		}

		all = append(all, n)
		if n.TakesData() {
			online = append(online, n)
		}
	}

	return all, online
}

// rankStorages orders storages by how suitable they are for a copy. Buckets come first, then
// storages with enough free space, then those on a site without a copy, then those that have the
// last copy.
func rankStorages(nodes []*fsm.Node, last []string) []*fsm.Node {
	const nearlyFull = 20 // a storage is nearly full with less than 1/20 of its space free
	rest := slices.Clone(nodes)
	ranked := make([]*fsm.Node, 0, len(nodes))
	sites := make(map[string]bool)

	points := func(n *fsm.Node) (p int) {
		if n.InBucket() {
			p += 8
		}
		if n.Capacity.Free >= n.Capacity.Total/nearlyFull {
			p += 4
		}
		if !sites[n.Site] {
			p += 2
		}
		if slices.Contains(last, n.ID) {
			p++
		}

		return p
	}

	for len(rest) > 0 {
		best := slices.MaxFunc(rest, func(a, b *fsm.Node) int { return points(a) - points(b) }) // the first of equals
		sites[best.Site] = true
		ranked = append(ranked, best)
		rest = slices.DeleteFunc(rest, func(n *fsm.Node) bool { return n == best })
	}

	return ranked
}

// fileBody is a file to upload.
type fileBody struct {
	path string
	size int
}

// Length returns the size of the file.
func (b fileBody) Length() int { return b.size }

// Open opens the file.
func (b fileBody) Open() io.ReadCloser {
	f, err := os.Open(b.path)
	if err != nil {
		return io.NopCloser(failingReader{err})
	}
	return f
}

// failingReader is a reader for a file that can't be opened.
type failingReader struct{ err error }

func (u failingReader) Read([]byte) (int, error) { return 0, u.err }

// countingWriter counts the bytes written.
type countingWriter struct {
	io.Writer
	n int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	c.n += int64(n)
	return n, err
}
