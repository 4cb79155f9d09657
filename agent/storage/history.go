package storage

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

var errDiverged = errors.New("backups were written here since the other storage had the repository, and mixing " +
	"the two would hide some of them; nothing was copied. See the backups of the other one with: " +
	"bcm repository snapshots NAME --storage STORAGE")

// hasDiverged reports whether a copy has gone on without the source, which has started or compacted
// epochs of indexes that the copy doesn't know. The engine ignores new indexes of such epochs.
func hasDiverged(mine, theirs []blob.Info) bool {
	isEpoch := func(info blob.Info) bool {
		return !info.Lost && slices.Contains([]string{"xe", "xs", "xr"}, info.Name[:min(2, len(info.Name))])
	}

	return slices.ContainsFunc(without(theirs, mine), isEpoch) && hasNewIndex(mine, theirs)
}

// hasNewIndex reports whether one of the blobs is an index that the others neither have nor have compacted.
func hasNewIndex(blobs, others []blob.Info) bool {
	return slices.ContainsFunc(without(blobs, others), func(info blob.Info) bool {
		epoch, _, ok := epochsOf(info.Name, "xn")
		return ok && !wasCompacted(epoch, info.Created, others)
	})
}

// without returns the blobs whose names are not among the others.
func without(blobs, others []blob.Info) []blob.Info {
	names := make(map[string]bool, len(others))
	for _, info := range others {
		names[info.Name] = true
	}

	return slices.DeleteFunc(slices.Clone(blobs), func(info blob.Info) bool { return names[info.Name] })
}

// wasCompacted reports whether the source may have deleted an index after a compaction. Both the names
// and the times of its blobs must say so.
func wasCompacted(epoch int, created time.Time, theirs []blob.Info) (compacted bool) {
	for _, info := range theirs {
		first, last, ok := epochsOf(info.Name, "xs", "xr")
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

// epochsOf returns the epochs that an index covers, if its name has one of the prefixes.
func epochsOf(name string, prefixes ...string) (first, last int, ok bool) {
	prefix := name[:min(2, len(name))]
	numbers := strings.ReplaceAll(name[len(prefix):], "_", " ")

	n, _ := fmt.Sscanf(numbers, "%d %d", &first, &last) // only a range has a second number
	if prefix != "xr" {
		last = first
	}

	return first, last, n > 0 && slices.Contains(prefixes, prefix)
}
