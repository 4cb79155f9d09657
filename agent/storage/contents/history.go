package contents

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/agent/storage/blob"
)

// compactionDelay is the least time between the writing of an index and the compaction of its epoch.
// kopia waits a whole day. Half of that is assumed here, because clocks differ.
const compactionDelay = 12 * time.Hour

// ErrDiverged says that two copies can't be merged.
var ErrDiverged = errors.New("backups were written here since the other storage had the repository, and mixing " +
	"the two would hide some of them; nothing was copied. See the backups of the other one with: " +
	"bcm storage repository snapshots NAME --storage STORAGE")

// hasDiverged reports whether a copy has gone on without the source, which has started or compacted
// epochs of indexes that the copy doesn't know. The engine ignores new indexes of such epochs.
func (d *difference) hasDiverged() bool {
	current := 0
	for _, b := range d.mine {
		if epoch, _, ok := blob.EpochsOf(b.Name, "xe"); ok {
			current = max(current, epoch)
		}
	}

	isUnknownEpoch := func(b blob.Info) bool {
		started, _, _ := blob.EpochsOf(b.Name, "xe") // prunes delete the markers of earlier epochs
		_, _, compacted := blob.EpochsOf(b.Name, "xs", "xr")
		return !b.Lost && (started > current || compacted)
	}

	return slices.ContainsFunc(d.missing, isUnknownEpoch) && hasNewIndex(filter(d.extra, isStored), d.theirs)
}

// Renewal stores an index of a closed epoch once more, under a name in the open one. Its encryption doesn't depend on
// that part of the name.
type Renewal struct{ From, To string }

// renewals keeps the backups visible that were written to an older image of a storage before that was noticed.
func (d *difference) renewals() (all []Renewal) {
	open := openEpoch(slices.Concat(d.mine, d.theirs))

	for _, b := range filter(d.extra, isStored) {
		epoch, _, _ := blob.EpochsOf(b.Name, "xn")
		if epoch < open && hasNewIndex([]blob.Info{b}, d.theirs) {
			_, rest, _ := strings.Cut(b.Name, "_")
			all = append(all, Renewal{From: b.Name, To: fmt.Sprintf("xn%d_%s", open, rest)})
		}
	}

	return all
}

// openEpoch returns the epoch to which the engine writes new indexes.
func openEpoch(all []blob.Info) (open int) {
	for _, b := range all {
		open = max(open, blob.EpochProvedBy(b.Name))
	}

	return open
}

// hasOwnCompaction reports whether a copy has joined indexes that the source lacks. The engine would read only one of
// two such sets.
func (d *difference) hasOwnCompaction() bool {
	return slices.ContainsFunc(d.extra, func(b blob.Info) bool {
		_, _, compacted := blob.EpochsOf(b.Name, "xs", "xr")
		return compacted && !b.Lost
	})
}

// hasNewIndex reports whether one of the blobs, which a copy lacks, is an index that it has not compacted.
func hasNewIndex(lacked, have []blob.Info) bool {
	indexes := filter(have, func(b blob.Info) bool { return kindOf(b) == index })

	return slices.ContainsFunc(lacked, func(b blob.Info) bool {
		epoch, _, ok := blob.EpochsOf(b.Name, "xn")
		return ok && !wasCompacted(epoch, b.Created, indexes)
	})
}

// wasCompacted reports whether the source may have deleted an index after a compaction. Both the names
// and the times of its blobs must say so.
func wasCompacted(epoch int, created time.Time, theirs []blob.Info) (compacted bool) {
	for _, info := range theirs {
		first, last, ok := blob.EpochsOf(info.Name, "xs", "xr")
		if !ok || epoch < first || epoch > last {
			continue
		}
		if info.Created.Sub(created) < compactionDelay {
			return false
		}

		compacted = true
	}

	return compacted
}
