package maintenance

import (
	"context"
	"iter"
	"slices"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// nullVersion names the version of an object that was stored while the bucket had no versions.
const nullVersion = "null"

func isUnversioned(version string) bool { return version == "" || version == nullVersion }

// archiveClasses are the storage classes whose objects can't be read at once.
var archiveClasses = []string{"GLACIER", "DEEP_ARCHIVE"}

// history is what a listing shows for one S3 key.
type history struct {
	key      string
	versions []s3.Object // oldest first
	markers  []s3.Object
}

// hasVersions reports whether the bucket must be listed with its versions. The capabilities alone
// don't tell: they are empty after a failed check, and versioning can be suspended.
func (w *Worker) hasVersions() bool {
	if w.client.Capabilities().Versions || w.cfg.Mode != fsm.NoLock {
		return true
	}

	for o, err := range w.index.All("", "") {
		return err != nil || !isUnversioned(o.Version)
	}

	return false
}

// versionID returns the version to name in requests for an object. In a bucket with versions, a
// request without one would concern the current version, which may be somebody else's.
func (w *Worker) versionID(o index.Object) string {
	if o.Version == "" && w.client.Capabilities().Versions {
		return nullVersion
	}

	return o.Version
}

// histories lists the keys that begin with prefix. With crossCheck, additional requests make sure that the
// server hasn't truncated the listing.
func (w *Worker) histories(ctx context.Context, prefix string, crossCheck bool) iter.Seq2[history, error] {
	list := w.client.ListVersions
	if !w.hasVersions() {
		list = w.client.List
	} else if crossCheck {
		list = w.client.ListAllVersions
	}

	return func(yield func(history, error) bool) {
		var h history

		finish := func() bool {
			slices.Reverse(h.versions)
			return h.key == "" || yield(h, nil)
		}

		for object, err := range list(ctx, prefix) {
			if err != nil {
				yield(history{}, err)
				return
			}

			if object.Key != h.key {
				if !finish() {
					return
				}

				h = history{key: object.Key}
			}

			h.add(object)
		}

		finish()
	}
}

func (h *history) add(object s3.Object) {
	if object.DeleteMarker {
		h.markers = append(h.markers, object)
	} else {
		h.versions = append(h.versions, object)
	}
}

// historyOf lists one key.
func (w *Worker) historyOf(ctx context.Context, key string) (history, error) {
	for h, err := range w.histories(ctx, key, false) {
		if err != nil || h.key == key {
			return h, err
		}

		break // a key sorts before all others that begin with it
	}

	return history{key: key}, nil
}

// IsListed reports whether a listing shows an object.
func (w *Worker) IsListed(ctx context.Context, o index.Object) (bool, error) {
	h, err := w.historyOf(ctx, o.Key())
	_, found := h.find(o)

	return found, err
}

// isVersionOf reports whether a listed version of an object's key is that object.
func isVersionOf(o index.Object, listed s3.Object) bool {
	unversioned := isUnversioned(o.Version) && isUnversioned(listed.VersionID)

	return unversioned || o.Version == listed.VersionID || listed.VersionID == ""
}

// find returns the listed version of an object.
func (h history) find(o index.Object) (s3.Object, bool) {
	for _, listed := range h.versions {
		if isVersionOf(o, listed) {
			return listed, true
		}
	}

	return s3.Object{}, false
}

// looksChanged reports whether a version has other content than when it was stored. This can happen
// in a bucket without versions.
func looksChanged(o index.Object, listed s3.Object) bool {
	if o.ETag != "" && o.ETag != listed.ETag {
		return true
	}

	return o.Lost == "" && o.Size != listed.Size
}

func isArchived(listed s3.Object) bool { return slices.Contains(archiveClasses, listed.StorageClass) }
