package volume

import (
	"context"
	"errors"
	"slices"
	"time"

	"bcm/agent/storage/blob"
)

// requestTimeout is how long an upload waits for the cluster to answer a request for a volume. A
// backup must go on when there is no leader.
const requestTimeout = 10 * time.Second

// Put is like [blob.Client.Put]. If the storages of the open volumes are full, it asks for an additional
// volume, and stores the pack there.
func (r *Router) Put(ctx context.Context, name string, body blob.Body, replace bool) (blob.Info, error) {
	if !IsPack(name) {
		return r.putInFirst(ctx, name, body, replace)
	}

	o := operationOf(ctx)
	for {
		further, _ := o.current()
		open := r.openVolumes(o, further)
		volume, end := o.choose(open, body.Length())

		// With headroom, the storage refuses a pack before it is completely full, so that the indexes still
		// fit. That last space is used for packs only if the repository can't get another volume.
		_, isLast := o.noSuccessor.Load(volume.Namespace)
		headroom := o.set.Request != nil && !isLast

		info, err := r.putPack(ctx, volume, name, body, headroom)
		end(err == nil)
		if !isFull(err) || errors.As(err, new(*firstFullError)) {
			return info, err
		}

		if o.leaveStripe(ctx, volume, open) {
			continue
		}

		hasSuccessor := func(further []Location) bool {
			isNew := func(v Location) bool { return indexOf(open, v.Namespace) < 0 }
			return slices.ContainsFunc(r.openVolumes(o, further), isNew)
		}
		extended := o.extend(ctx, volume.Namespace, hasSuccessor, headroom)
		if !extended && !headroom {
			return info, err
		}
	}
}

// isFull reports whether an upload has failed for a lack of space. An additional volume doesn't help
// against a quota.
func isFull(err error) bool { return errors.Is(err, blob.ErrNoRoom) && !errors.Is(err, blob.ErrQuota) }

// firstFullError says that the first volume has no room for a blob that can only be stored there.
type firstFullError struct{ refusal error }

func (e *firstFullError) Error() string {
	return "the storage of the first volume has no room for indexes and directories; " +
		"free some space there, lower its storage.reserve, or drain it: " + e.refusal.Error()
}

func (e *firstFullError) Unwrap() error { return e.refusal }

func (r *Router) putInFirst(ctx context.Context, name string, body blob.Body, replace bool) (blob.Info, error) {
	info, err := r.first.Put(ctx, name, body, replace)
	if !isFull(err) {
		return info, err
	}

	if further, _ := operationOf(ctx).current(); len(further) > 0 {
		err = &firstFullError{err}
	}

	return info, err
}

// putPack stores a pack in a volume. It first stores the volume's marker, if that is needed.
func (r *Router) putPack(
	ctx context.Context,
	volume Location,
	name string,
	body blob.Body,
	headroom bool,
) (info blob.Info, err error) {
	if err := r.putMarker(ctx, volume); err != nil {
		return blob.Info{}, err
	}
	if headroom {
		ctx = blob.WithHeadroom(ctx)
	}

	err = r.send(ctx, volume, func(ctx context.Context, c *blob.Client) (err error) {
		info, err = c.Put(ctx, name, body, false)
		return err
	})

	return info, err
}

// putMarker stores the marker of an additional volume, once in each operation.
func (r *Router) putMarker(ctx context.Context, volume Location) error {
	marked := &operationOf(ctx).marked
	_, done := marked.Load(volume.Namespace)
	if done || volume.Namespace == r.namespace {
		return nil
	}

	// The content must never change, because a blob can be stored again only with the same one.
	content := blob.Bytes("This repository has further data packs in the namespace " + volume.Namespace + ".\n")
	if _, err := r.putInFirst(ctx, markerPrefix+volume.Namespace, content, false); err != nil {
		return err
	}

	marked.Store(volume.Namespace, true)
	return nil
}

// extend asks the cluster for a volume to follow the full one, and reports whether the set now has it.
// hadHeadroom says that the refused upload left space free, so it can be tried
// again without headroom.
func (o *operation) extend(ctx context.Context, full string, hasGrown func([]Location) bool, hadHeadroom bool) bool {
	o.requestMu.Lock()
	defer o.requestMu.Unlock()

	if further, _ := o.current(); hasGrown(further) {
		return true
	}

	_, refusedMeanwhile := o.noSuccessor.Load(full)
	if o.set.Request == nil || hadHeadroom && refusedMeanwhile {
		return false
	}

	if o.request(ctx, full) == nil {
		if _, grown := o.await(ctx, hasGrown); grown {
			return true
		}
	}

	o.noSuccessor.Store(full, true)
	return false
}

func (o *operation) request(ctx context.Context, full string) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	return o.set.Request(ctx, full)
}

// Delete is like [blob.Client.Delete]. It deletes a pack in all volumes without looking it up. A lookup
// wouldn't find a pack that a storage has lost, but that storage must still drop its record of the pack.
func (r *Router) Delete(ctx context.Context, name string) error {
	if !isInAnyVolume(name) {
		return r.first.Delete(ctx, name)
	}

	defer r.forget(name)
	return r.sendToAll(ctx, func(ctx context.Context, c *blob.Client) error { return c.Delete(ctx, name) })
}

func isInAnyVolume(name string) bool { return IsPack(name) || blob.IsDeletionList(name) }

// RecordDeletions stores a deletion list in the volumes that may have the blobs.
func (r *Router) RecordDeletions(ctx context.Context, names []string) error {
	name, list := blob.NewDeletionList(names)

	return r.sendToAll(ctx, func(ctx context.Context, c *blob.Client) (err error) {
		if c == r.first || slices.ContainsFunc(names, isInAnyVolume) {
			_, err = c.Put(ctx, name, list, false)
		}
		return err
	})
}

// DeletionLists returns the lists of all volumes, including lost ones.
func (r *Router) DeletionLists(ctx context.Context) (all []blob.Info, err error) {
	err = r.sendToAll(ctx, func(ctx context.Context, c *blob.Client) error {
		lists, err := c.ListWithLost(ctx, blob.DeletionListPrefix)
		all = append(all, lists...)
		return err
	})

	return all, err
}

func (r *Router) sendToAll(ctx context.Context, do request) error {
	further, _ := operationOf(ctx).current()
	for _, volume := range r.withFirst(further) {
		if err := r.send(ctx, volume, do); err != nil {
			return err
		}
	}

	return nil
}
