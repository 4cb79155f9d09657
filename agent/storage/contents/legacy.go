package contents

import (
	"fmt"
	"slices"
	"time"

	"bcm/agent/storage/blob"
)

// Versions before 0.11 wrote no deletion lists. After their prunes, a copy has to guess.

// maxShare limits such a guess: at most 1/maxShare of a copy's bytes goes, and at least 1/maxShare of each kind
// of blob stays. It counts bytes, because the engine replaces twenty indexes by one of the same total size.
const maxShare = 4

// whyNotPruned returns a warning if the source may have lost the extra blobs rather than pruned them.
func whyNotPruned(d *difference) string {
	extra := filter(d.extra, isStored)
	if len(d.extra) == 0 || len(extra) == 0 && len(d.theirs) > 0 {
		return ""
	}

	why := signOfLoss(d, extra)
	if why == "" {
		why = whyTooMany(d.theirs, extra)
	}

	return keptBecause(d, why)
}

// keptBecause returns the warning for a reason to keep the extra blobs, "" if there is no reason.
func keptBecause(d *difference, why string) string {
	if why == "" {
		return ""
	}

	return fmt.Sprintf("the source %s, so the %d blobs that it lacks are kept here", why, len(d.extra))
}

func signOfLoss(d *difference, extra []blob.Info) string {
	isKey := func(b blob.Info) bool { return b.Name == blob.KeyName }
	if slices.ContainsFunc(d.mine, isKey) && !slices.ContainsFunc(d.theirs, isKey) {
		return "lacks the repository's key"
	}

	for _, theirs := range d.theirs {
		if theirs.Lost && kindOf(theirs) == index {
			return "has lost an index" // a prune takes the packs in it for unused
		}

		// A prune ends by replacing the record of the last maintenance. A time in the future comes from a
		// wrong clock.
		isNewer := func(b blob.Info) bool {
			return b.Created.After(theirs.Created) && time.Until(b.Created) <= time.Hour && IsNeeded(b)
		}
		if !theirs.Lost && blob.IsReplaceable(theirs.Name) && slices.ContainsFunc(extra, isNewer) {
			return "lacks blobs that were stored after its last prune"
		}
	}

	switch {
	case len(d.theirs) == 0:
		return "is empty"
	case d.lacking > 0:
		return "has lost data that older packs may have"
	}

	return ""
}

func whyTooMany(theirs, extra []blob.Info) string {
	stays, staysByKind := sizes(theirs)
	goes, goesByKind := sizes(extra)
	if goes > (stays+goes)/maxShare {
		return fmt.Sprintf("has lost or pruned %d of %d bytes", goes, stays+goes)
	}

	for _, k := range []kind{data, directory, index} {
		if staysByKind[k]*maxShare < staysByKind[k]+goesByKind[k] {
			return fmt.Sprintf("has lost or pruned nearly all %s blobs", k)
		}
	}

	return ""
}

func sizes(all []blob.Info) (total int64, byKind map[kind]int64) {
	byKind = make(map[kind]int64)
	for _, b := range all {
		total += b.Size
		byKind[kindOf(b)] += b.Size
	}

	return total, byKind
}
