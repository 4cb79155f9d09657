package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

const (
	// maxTrimDivisor limits an unconfirmed trim to 1/maxTrimDivisor of the copy's bytes.
	maxTrimDivisor = 4
	// minKeepDivisor is the share (1/minKeepDivisor) of the bytes of each kind of blob that must
	// stay after an unconfirmed trim. Indexes and directories are small compared with data, but
	// nothing can be read without them. The limit is in bytes, not blobs, because the engine
	// replaces twenty index blobs by one of the same total size.
	minKeepDivisor = 4
)

// trimExtra removes blobs that the source no longer has, within the limits of the trim (see the
// package documentation).
func (c *copyRun) trimExtra(ctx context.Context, theirs []blob.Info) error {
	atSource := make(map[string]bool, len(theirs))
	for _, info := range theirs {
		atSource[info.Name] = true
	}

	mine, err := c.store.List(c.ns, "", time.Time{})
	if err != nil {
		return err
	}

	if c.trim != fsm.TrimNone && len(theirs) > 0 {
		// If the source lists a lost blob neither as stored nor as lost, it has pruned it or given
		// it up.
		gone := slices.DeleteFunc(c.store.Lost(c.ns), func(name string) bool { return atSource[name] })
		if _, err := c.store.GiveUp(ctx, c.ns, gone, c.throttle); err != nil {
			return err
		}
	}

	var extra []blob.Info
	var all, bytes int64
	for _, info := range mine {
		all += info.Size
		if !atSource[info.Name] && !blob.IsSessionMarker(info.Name) && !strings.HasPrefix(info.Name, "kopia.") {
			extra = append(extra, info)
			bytes += info.Size
		}
	}

	c.report.Extra = int64(len(extra))
	if c.trim == fsm.TrimNone || len(extra) == 0 {
		return nil
	}

	why := c.whyListIsShort(mine, theirs, extra)
	if c.trim == fsm.TrimBounded && why != "" {
		c.addProblem(c.ns, fmt.Sprintf("the source %s, so the %d blobs that it lacks are kept here", why, len(extra)))
		return nil
	}

	if c.trim == fsm.TrimBounded && (bytes > all/maxTrimDivisor || len(theirs) == 0) {
		c.addProblem(c.ns, fmt.Sprintf(
			"the source has lost or pruned %d blobs with %d of %d bytes; "+
				"they are kept here until a user confirms their removal",
			len(extra), bytes, all))
		return nil
	}

	kind, left := depletedKind(mine, extra)
	if c.trim == fsm.TrimBounded && kind != "" {
		c.addProblem(c.ns, fmt.Sprintf(
			"the source has lost or pruned nearly all %s blobs, %d bytes would be left; "+
				"they are kept here until a user confirms their removal",
			kind, left))
		return nil
	}

	for _, info := range extra {
		switch err := c.store.Delete(c.ns, info.Name, false); {
		case err == nil:
			c.report.Trimmed++
		case errors.Is(err, blob.ErrTooYoung): // a later trim takes it, so nobody has to act
		case !errors.Is(err, blob.ErrMissing):
			return err
		}

		c.report.Extra--
	}

	return nil
}

// whyListIsShort returns a sign that the source has lost the extra blobs rather than pruned them, ""
// if there is none.
func (c *copyRun) whyListIsShort(mine, theirs, extra []blob.Info) string {
	isKey := func(info blob.Info) bool { return info.Name == blob.KeyName }
	if slices.ContainsFunc(mine, isKey) && !slices.ContainsFunc(theirs, isKey) {
		return "lacks the repository's key"
	}

	// A time in the future comes from a wrong clock, and doesn't show when the blob was stored.
	extra = slices.DeleteFunc(slices.Clone(extra), func(b blob.Info) bool { return time.Until(b.Created) > time.Hour })

	for _, info := range theirs {
		if info.Lost && kindOf(info.Name) == "index" {
			return "has lost an index" // a prune takes the packs in it for unused
		}

		// A prune ends by replacing the record of the last maintenance.
		isNewer := func(b blob.Info) bool { return b.Created.After(info.Created) && kindOf(b.Name) != "" }
		if !info.Lost && blob.IsReplaceable(info.Name) && slices.ContainsFunc(extra, isNewer) {
			return "lacks blobs that were stored after its last prune"
		}
	}

	if len(c.lacking) > 0 {
		return "has lost data that older packs may have"
	}

	return ""
}

// depletedKind returns the first kind of blob of which too little would stay after removing the
// given ones, and the bytes that would stay; "" if there is none.
func depletedKind(all, without []blob.Info) (kind string, left int64) {
	before := make(map[string]int64)
	stays := make(map[string]int64)
	for _, info := range all {
		before[kindOf(info.Name)] += info.Size
		stays[kindOf(info.Name)] += info.Size
	}

	for _, info := range without {
		stays[kindOf(info.Name)] -= info.Size
	}

	for _, kind := range []string{"data", "directory", "index"} {
		emptied := before[kind] > 0 && stays[kind] == 0
		if emptied || stays[kind] < before[kind]/minKeepDivisor {
			return kind, stays[kind]
		}
	}

	return "", 0
}

// kindOf returns the kind of a blob by its name, "" if it isn't needed for reading.
func kindOf(name string) string {
	switch name[0] {
	case 'p':
		return "data"
	case 'q':
		return "directory"
	case 'x', 'n', 'm':
		return "index"
	}

	return ""
}
