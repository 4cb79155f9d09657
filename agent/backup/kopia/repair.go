package kopia

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/chunks"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// repairWriter is a repository writer that stores data from lost packs again. kopia wouldn't do
// that as long as the index lists the data, and the backup would be incomplete. So the repairWriter
// marks such a content as deleted just before it is stored again. It doesn't mark all of them at
// the start: the remaining marks would prevent kopia from pruning, and from finding the data if the
// pack is recovered.
type repairWriter struct {
	repo.DirectRepositoryWriter
	lostPackIDs   map[kopiablob.ID]bool
	objects       *object.Manager // writes through a repairManager
	repairedCount atomic.Int64    // number of contents stored again
}

// newRepairWriter returns a writer that stores data from the lost packs again.
func newRepairWriter(
	ctx context.Context,
	w repo.DirectRepositoryWriter,
	lost map[kopiablob.ID]bool,
) (*repairWriter, error) {
	h := &repairWriter{DirectRepositoryWriter: w, lostPackIDs: lost}
	var err error
	h.objects, err = object.NewObjectManager(
		ctx,
		newRepairManager(h, w.ContentManager().WriteContent),
		w.ObjectFormat(),
		nil,
	)

	return h, err
}

// isLost reports whether a content was in a lost pack.
func (h *repairWriter) isLost(c content.Info) bool { return !c.Deleted && h.lostPackIDs[c.PackBlobID] }

// repairManifests stores manifests from lost packs again if they are in the local cache. Without
// them nobody could read the snapshots, not even the running backup.
func (h *repairWriter) repairManifests(ctx context.Context) error {
	cm := h.ContentManager()
	var gone []content.ID
	err := cm.IterateContents(ctx, content.IterateOptions{}, func(c content.Info) error {
		if c.ContentID.Prefix() == manifest.ContentPrefix && h.isLost(c) {
			gone = append(gone, c.ContentID)
		}
		return nil
	})
	if err != nil {
		return provider.ClassifyRead(err)
	}

	for _, id := range gone {
		if err := cm.RewriteContent(ctx, id); err != nil {
			return fmt.Errorf("the list of snapshots: %w", provider.ClassifyRead(err))
		}
		h.repairedCount.Add(1)
	}

	return nil
}

// NewObjectWriter implements repo.RepositoryWriter.
func (h *repairWriter) NewObjectWriter(ctx context.Context, o object.WriterOptions) object.Writer {
	return h.objects.NewWriter(ctx, o)
}

// ConcatenateObjects implements repo.RepositoryWriter.
func (h *repairWriter) ConcatenateObjects(
	ctx context.Context,
	ids []object.ID,
	o repo.ConcatenateOptions,
) (object.ID, error) {
	return h.objects.Concatenate(ctx, ids, o.Compressor)
}

// repairManager replaces kopia's content manager below its object writers. B is the type of
// the data; it is internal to kopia, so the compiler has to infer it.
type repairManager[B any] struct {
	*content.WriteManager
	writer *repairWriter
	write  func(context.Context, B, content.IDPrefix, compression.HeaderID) (content.ID, error)
	mu     sync.Mutex // held while checking and marking a content
}

func newRepairManager[B any](
	h *repairWriter,
	write func(context.Context, B, content.IDPrefix, compression.HeaderID) (content.ID, error),
) *repairManager[B] {
	return &repairManager[B]{
		WriteManager: h.ContentManager(),
		writer:       h,
		write:        write,
	}
}

// WriteContent stores a content. If kopia only finds it in the index, but its pack is lost,
// WriteContent marks it as deleted and stores it again. Of several concurrent calls with the
// same content, only the first marks it, so that a newly stored content is never marked.
func (m *repairManager[B]) WriteContent(
	ctx context.Context,
	data B,
	prefix content.IDPrefix,
	comp compression.HeaderID,
) (content.ID, error) {
	id, err := m.write(ctx, data, prefix, comp)
	if err != nil {
		return id, err
	}

	marked, err := m.markIfLost(ctx, id)
	if err != nil || !marked {
		return id, err
	}

	m.writer.repairedCount.Add(1)
	return m.write(ctx, data, prefix, comp)
}

// markIfLost marks a content from a lost pack as deleted and reports whether it did.
func (m *repairManager[B]) markIfLost(ctx context.Context, id content.ID) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	c, err := m.ContentInfo(ctx, id)
	if err != nil || !m.writer.isLost(c) {
		return false, err
	}

	return true, m.DeleteContent(ctx, id)
}

// chooseWriter returns the writer for a backup: a repairWriter if packs are lost. It also checks
// contents that are marked as deleted. A backup that died during a repair may have left such marks,
// and directories of earlier snapshots still refer to these contents.
func (b *backupRun) chooseWriter(ctx context.Context, w repo.DirectRepositoryWriter) (repo.RepositoryWriter, error) {
	listing, isEarlier := b.evidence.listing, b.evidence.listing != nil
	b.evidence.listing = nil

	if listing == nil && !b.isPart { // the parts have stored further blobs
		var err error
		if listing, err = b.evidence.store.Survey(ctx); err != nil {
			return nil, err
		}
		b.evidence.addListing(listing)
	}

	lost, err := b.findLostPacks(ctx, w, listing, isEarlier)
	if err != nil || len(lost) == 0 {
		return chunks.Wrap(w), err
	}

	b.evidence.intact = nil

	b.engine.opt.Log.Warn("the storage has lost packs", "client", b.opt.Client, "task", b.opt.Task, "packs", len(lost))
	if b.repairWriter, err = newRepairWriter(ctx, w, lost); err != nil {
		return nil, err
	}

	return b.repairWriter, b.repairWriter.repairManifests(ctx)
}

// findLostPacks passes over all contents, unless the listing has what the last backup has needed, and what is new.
// isEarlier says that the listing is from before the index was read.
func (b *backupRun) findLostPacks(
	ctx context.Context, w repo.DirectRepositoryWriter, listing []blob.Info, isEarlier bool,
) (map[kopiablob.ID]bool, error) {
	b.evidence.intact = &intactContents{}

	known := b.handle.packs.Swap(nil).after(ctx, w, listing)
	if known != nil && known.sizes.areIn(listing) {
		b.handle.packs.Store(known)
		return nil, nil
	}

	var indexed contentSet
	need, err := packsOfContents(ctx, w, content.IterateOptions{IncludeDeleted: true}, &indexed)
	if err != nil {
		return nil, err
	}

	b.evidence.intact.set.Store(&indexed)
	if need.areIn(listing) {
		if isEarlier {
			b.handle.packs.Store(newNeededPacks(need, listing))
		}
		return nil, nil
	}

	return need.lostIn(ctx, w)
}

// reportRepairs adds warnings about what was stored again to the backup.
func (b *backupRun) reportRepairs() {
	if b.evidence.keyIsBack {
		b.warnings.Add("repository", "healed: the storage has lost the key file; the cluster has put it back")
	}
	if n := b.evidence.unindexed.Load(); n > 0 {
		b.warnings.Add("repository", fmt.Sprintf(
			"healed: the index no longer had the data of unchanged files (%d); they were stored again", n))
	}
	if b.repairWriter == nil || b.repairWriter.repairedCount.Load() == 0 {
		return
	}

	n := b.repairWriter.repairedCount.Load()
	b.engine.opt.Log.Warn("stored data again that the storage has lost", "run", b.opt.Run, "contents", n)
	b.warnings.Add("repository", fmt.Sprintf(
		"healed: the storage has lost packs (%d); the data that this backup needs from them (%s) was stored again",
		len(b.repairWriter.lostPackIDs), fsm.Plural(n, "chunk")))
}

// lostPacks returns the packs in the index that are missing in the storage or truncated. It
// reads the index first, because a pack is stored before the index refers to it; so new packs
// are in the listing. If a prune deletes a pack in between, it is wrongly reported as lost.
// That only costs some space.
func lostPacks(
	ctx context.Context, w repo.DirectRepositoryWriter, filter content.IterateOptions,
) (map[kopiablob.ID]bool, error) {
	need, err := packsOfContents(ctx, w, filter, nil)
	if err != nil {
		return nil, err
	}

	return need.lostIn(ctx, w)
}

// lostIn lists the packs, and returns those that the storage lacks. It removes the others from need.
func (need packSizes) lostIn(ctx context.Context, w repo.DirectRepository) (map[kopiablob.ID]bool, error) {
	if len(need) == 0 {
		return nil, nil
	}

	for _, prefix := range content.PackBlobIDPrefixes {
		err := w.BlobReader().ListBlobs(ctx, prefix, func(stored kopiablob.Metadata) error {
			if stored.Length >= need[stored.BlobID] {
				delete(need, stored.BlobID)
			}
			return nil
		})
		if err != nil {
			return nil, provider.Classify(err)
		}
	}

	lost := make(map[kopiablob.ID]bool, len(need))
	for pack := range need {
		lost[pack] = true
	}

	return lost, nil
}

// forgetLost makes the storage forget those of its lost packs that the index no longer refers
// to.
func forgetLost(ctx context.Context, h *handle, w repo.DirectRepositoryWriter) error {
	lost, err := h.store.LostPacks(ctx)
	if err != nil || len(lost) == 0 {
		return err
	}

	indexes, err := h.store.LostBlobs(ctx, "x") // they may refer to any pack
	if err != nil || len(indexes) > 0 {
		return err
	}
	if err := w.Refresh(ctx); err != nil {
		return provider.ClassifyRead(err)
	}

	referenced, err := lostPacks(ctx, w, content.IterateOptions{IncludeDeleted: true})
	if err != nil {
		return err
	}

	for _, pack := range lost {
		if referenced[pack] {
			continue
		}
		if err := h.store.DeleteBlob(ctx, pack); err != nil {
			return err
		}
	}

	return nil
}

// maintenanceWriter is a repository writer for kopia's maintenance when packs are lost. Maintenance
// combines the contents of short packs in new ones and stops at the first one that it can't
// read. Truncated packs are often short.
type maintenanceWriter struct {
	repo.DirectRepositoryWriter
	lost map[kopiablob.ID]bool
}

// ContentReader implements repo.DirectRepository.
func (p maintenanceWriter) ContentReader() content.Reader {
	return skipLostReader{p.DirectRepositoryWriter.ContentReader(), p.lost}
}

// skipLostReader is a reader of the index that skips unreadable packs.
type skipLostReader struct {
	content.Reader
	lost map[kopiablob.ID]bool
}

// IteratePacks implements content.Reader. Maintenance calls it to find packs to combine.
func (p skipLostReader) IteratePacks(
	ctx context.Context,
	o content.IteratePackOptions,
	visit content.IteratePacksCallback,
) error {
	return p.Reader.IteratePacks(ctx, o, func(pack content.PackInfo) error {
		if p.lost[pack.PackID] {
			return nil
		}
		return visit(pack)
	})
}

// IterateContents implements content.Reader. Maintenance calls it to find unused contents, and
// those that are marked as deleted but still needed. It would store the latter again. That is
// impossible if their pack is lost, as can happen after a backup died during a repair.
func (p skipLostReader) IterateContents(
	ctx context.Context,
	o content.IterateOptions,
	visit content.IterateCallback,
) error {
	return p.Reader.IterateContents(ctx, o, func(c content.Info) error {
		if c.Deleted && p.lost[c.PackBlobID] {
			return nil
		}
		return visit(c)
	})
}
