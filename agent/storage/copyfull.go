package storage

import (
	"context"
	"fmt"
	"io"
	"slices"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
	"bcm/fsm"
	"bcm/internal/bytesize"
)

// purposeOf lets an update use the reserve if it ends by deleting more than it has fetched. So may the healing of
// a primary, which can't be pruned before.
func purposeOf(o *fsm.Order, plan contents.Plan) blob.Purpose {
	switch {
	case o.Repair, o.Deleted:
		return blob.Replacing
	case totalSize(plan.Delete) <= totalSize(plan.Fetch):
		return ""
	case slices.ContainsFunc(plan.Fetch, contents.IsData):
		return blob.Replacing
	}

	return blob.Deleting
}

func totalSize(all []blob.Info) (size int64) {
	for _, b := range all {
		size += b.Size
	}

	return size
}

// makeRoom deletes the needless packs of a copy, and updates it again. If there are none, it returns the refusal of
// the last update, which may be nil.
func (c *copyRun) makeRoom(ctx context.Context, plan contents.Plan, refusal error) error {
	needless, err := c.findNeedless(ctx, plan)
	if err == nil && len(needless) > 0 {
		err = c.deleteAll(ctx, needless)
	}
	if err != nil && refusal != nil {
		return fmt.Errorf("%w; %w", refusal, err)
	}
	if err != nil {
		return err
	}

	if trimmed := c.report.Trimmed; trimmed > 0 {
		c.copied.TotalFiles, c.copied.TotalBytes = c.copied.Files, c.copied.Bytes
		err = c.run(ctx)
		c.report.Trimmed += trimmed

		return err
	}

	switch kept := c.store.Stored(c.ns).Deleted; {
	case refusal == nil:
	case c.order.ToPrimary || c.order.Deleted:
		return fmt.Errorf("%w; add space, or see how to free some with bcm storage space", refusal)
	case mustStartOver(plan, kept, nil):
		return fmt.Errorf("%w; its backups need parts of %s of pruned packs; "+
			"bcm storage repository copy --trim deletes these, but the copy then has no backup until it has caught up",
			refusal, bytesize.Format(totalSize(plan.Pruned)))
	case kept > 0:
		return fmt.Errorf("%w; %s of this copy are deleted, and become free after storage.keep_deleted, "+
			"or with bcm storage space --give-up", refusal, bytesize.Format(kept))
	}

	return refusal
}

// mustStartOver reports whether a full copy can catch up with its verified source only by first deleting packs that
// its own backups need. deleted is the space that will become free anyway.
func mustStartOver(plan contents.Plan, deleted int64, needless []blob.Info) bool {
	lacking := totalSize(plan.Fetch) - deleted
	return plan.MayMakeRoom && totalSize(needless) < lacking && lacking <= totalSize(plan.Pruned)
}

// findNeedless returns the data packs that a copy may delete although its indexes are outdated. These indexes still
// look for moved data in its old pack, so a pack is needless only if all its successors are. A forced trim may
// take the others too.
func (c *copyRun) findNeedless(ctx context.Context, plan contents.Plan) (needless []blob.Info, err error) {
	candidates, forced := plan.Pruned, c.order.Trim == fsm.TrimAll
	if forced {
		candidates = plan.Delete
	} else if !plan.MayMakeRoom || len(candidates) == 0 || len(c.missed) > 0 || c.report.Refused > 0 {
		return nil, nil // pruned packs may also be the last ones with data that the source can't send
	}

	known, err := c.readSuccessors(ctx)
	if err != nil {
		return nil, err
	}

	packs := slices.DeleteFunc(slices.Clone(candidates), func(b blob.Info) bool {
		return !contents.IsData(b) || b.Lost
	})
	needless = slices.DeleteFunc(slices.Clone(packs), func(b blob.Info) bool { return !isNeedless(known, b.Name) })
	if forced && mustStartOver(plan, c.store.Stored(c.ns).Deleted, needless) {
		return packs, c.checkSource(ctx, plan.Fetch)
	}

	return needless, nil
}

// checkSource reads the blobs that a copy lacks. The verification has only seen that they exist.
func (c *copyRun) checkSource(ctx context.Context, wanted []blob.Info) error {
	ctx = blob.FromMedium(ctx)
	for _, b := range wanted {
		err := c.source.Fetch(ctx, b.Name, func(info blob.Info, body io.Reader) error {
			return markDamaged(backend.CopyChecked(io.Discard, c.throttle.Reader(ctx, body), info.Size, info.Sum))
		})
		if err != nil {
			return fmt.Errorf("nothing was deleted, because the source may be damaged; "+
				"run bcm storage repository repair: %w",
				err)
		}
	}

	return nil
}

// readSuccessors returns the successors of the deleted packs, by their names.
func (c *copyRun) readSuccessors(ctx context.Context) (map[string][]string, error) {
	all := map[string][]string{}
	err := c.readLists(ctx, func(line string) bool {
		pack, next, ok := blob.ParseSuccessorLine(line)
		_, isKnown := all[pack]
		if ok && !isKnown { // the newest list comes first
			all[pack] = next
		}

		return true
	})
	if err != nil {
		return nil, err
	}

	return all, c.source.List(ctx, "", func(b blob.Info) error {
		delete(all, b.Name) // a repair may have brought it back
		return nil
	})
}

// isNeedless reports whether no backup needs any content of a pack. It replaces the pack's successors by the
// answer, which also ends cycles.
func isNeedless(s map[string][]string, pack string) bool {
	next, known := s[pack]
	if !known || pack == blob.UnknownSuccessor {
		return false
	}

	s[pack] = []string{blob.UnknownSuccessor}
	for _, successor := range next {
		if !isNeedless(s, successor) {
			return false
		}
	}

	s[pack] = nil
	return true
}
