package kopia

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// evidence is what a backup has seen of the storage. The backup checks each file against the index
// while it reads the source, and the index against the storage. So its snapshot is complete if the
// storage has lost nothing by the end.
type evidence struct {
	store     *provider.Namespace // nil in a part
	index     repo.DirectRepositoryWriter
	listing   []blob.Info     // from before the index was read; nil once it was used, and in a part
	wasLost   map[string]bool // at the start; nil in a part
	intact    *intactContents // nil unless all packs exist
	unindexed atomic.Int64    // unchanged files whose data the index no longer has
	keyIsBack bool            // the backup has put the key file back
	complete  backup.SnapshotID

	mu   sync.Mutex
	seen map[string]bool // blobs that the storage has listed or accepted
}

func (ev *evidence) addBlob(name string) {
	ev.mu.Lock()
	defer ev.mu.Unlock()

	if ev.seen == nil {
		ev.seen = map[string]bool{}
	}
	if !blob.IsSessionMarker(name) {
		ev.seen[name] = true
	}
}

func (ev *evidence) addListing(all []blob.Info) {
	for _, info := range all {
		if !info.Lost {
			ev.addBlob(info.Name)
		}
	}
}

// holds reports whether a listing has all blobs that were seen, and shows no other loss.
func (ev *evidence) holds(all []blob.Info) bool {
	ev.mu.Lock()
	defer ev.mu.Unlock()

	kept := 0
	for _, info := range all {
		switch {
		case info.Lost && ev.wasLost[info.Name]:
		case info.Lost:
			return false
		case ev.seen[info.Name]:
			kept++
		case strings.HasPrefix(info.Name, provider.WatermarkPrefix):
			return false
		case strings.HasPrefix(info.Name, provider.EpochMarkerPrefix):
			return false // the backup may have written to an epoch that is closed now
		}
	}

	return kept == len(ev.seen)
}

// open opens the repository of a backup. Parts rely on what the backup's own node has checked.
func (b *backupRun) open(ctx context.Context) (*handle, error) {
	if b.isPart {
		return b.engine.acquire(ctx, b.repo, modeWritable)
	}

	found, err := b.engine.inspect(ctx, b.repo, modeWritable)
	if err != nil {
		return nil, err
	}

	ev := &b.evidence
	ev.listing, ev.wasLost = append([]blob.Info{}, found.blobs...), map[string]bool{}
	ev.store, ev.keyIsBack = found.store, found.putBack
	ev.addListing(found.blobs)

	for _, info := range found.blobs {
		if info.Lost {
			ev.wasLost[info.Name] = true
		}
	}

	return found.handle, nil
}

// isIntact reports whether the index has all contents of an object, in packs that exist. Contents that a
// prune has marked as unused don't count, because it will drop them.
func (b *backupRun) isIntact(ctx context.Context, id object.ID) bool {
	var err error
	single, _, isSingle := id.ContentID()
	all := []content.ID{single}
	if !isSingle {
		all, err = b.evidence.index.VerifyObject(ctx, id)
	}

	for i := 0; err == nil && i < len(all); i++ {
		if b.evidence.intact.has(ctx, b.evidence.index, all[i]) {
			continue
		}

		var c content.Info
		c, err = b.evidence.index.ContentInfo(ctx, all[i])
		if err == nil && (c.Deleted || b.repairWriter != nil && b.repairWriter.isLost(c)) {
			return false
		}
	}

	if errors.Is(err, content.ErrContentNotFound) {
		b.evidence.unindexed.Add(1)
	}

	return err == nil
}

// prove returns an error unless the storage has all that the stored snapshot needs. It reads the
// snapshot only if blobs have gone during the backup, as they also do in a prune.
func (b *backupRun) prove(ctx context.Context, h *handle) error {
	id := b.evidence.complete
	if id == "" {
		return nil
	}

	all, err := b.evidence.store.Survey(ctx)
	if err != nil || b.evidence.holds(all) {
		return err
	}

	h.packs.Store(nil)

	e, r := b.engine, b.repo
	r.Key.File = h.keyFile
	found, err := e.inspect(ctx, r, modeWritable)
	if err != nil {
		return err
	}

	e.release(found.handle)
	b.evidence.keyIsBack = b.evidence.keyIsBack || found.putBack

	_, err = e.verifySnapshots(ctx, r, backup.VerifyOptions{Snapshots: []backup.SnapshotID{id}}, nil)
	damaged := errors.Is(err, backup.ErrCorrupt) || errors.Is(err, backup.ErrNotFound) ||
		errors.Is(err, backup.ErrNoRepository)
	if !damaged {
		return err
	}

	// Delete the new snapshot: the cluster won't record it, and it would fail each verification.
	if _, err := e.Forget(ctx, r, id); err != nil {
		e.opt.Log.Warn("can't delete a damaged snapshot", "snapshot", id, "error", err)
	}

	return fmt.Errorf("%w (%s)", backup.ErrLostMeanwhile, err.Error())
}
