package copies

import (
	"time"

	"bcm/api/buckets"
	"bcm/api/model"
	"bcm/api/naming"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/usage"
	"bcm/fsm/volumes"
)

// Copy is the copy of a repository on one storage.
type Copy struct {
	// Name of the storage
	Storage string `json:"storage"`

	// written: the primary copy, to which backups are written; whole: complete; copying: being
	// updated; behind: lacks the latest data; empty: nothing copied yet; damaged: has lost blobs;
	// gone: its storage has left the grid
	State string `json:"state"`

	// Number of blobs
	Blobs int64 `json:"blobs"`

	Bytes int64 `json:"bytes"`

	// Deleted data that is kept for storage.keep_deleted
	Deleted int64 `json:"deleted_bytes,omitempty"`

	// The copy has all data stored up to this time
	AsOf *time.Time `json:"as_of"`

	// End of the last full scrub
	ScrubbedAt *time.Time `json:"scrubbed_at"`

	// Damaged or missing blobs
	Lost int64 `json:"lost"`

	// Blobs whose content differs from the source; they are kept unchanged
	Differ int64 `json:"differ,omitempty"`

	// Blobs that the source no longer has
	Extra int64 `json:"extra,omitempty"`

	// Error of the last copy or scrub
	Error *string `json:"error"`

	// Absent for a copy on a disk
	Bucket *buckets.CopyInBucket `json:"bucket,omitempty"`
}

// Of describes the copy of a repository on a storage.
func Of(v *fsm.View, r *catalog.Repository, storage string) Copy {
	out := Copy{Storage: naming.Node(v, storage), State: copyState(v, r, storage)}
	if replica, ok := v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, storage)); ok {
		out.AsOf = model.TimeOrNil(replica.AsOf)
		out.ScrubbedAt = model.TimeOrNil(replica.ScrubbedAt)
		out.Lost = replica.Lost
		out.Differ = replica.DifferingBlobs

		out.Extra = replica.Extra
		if replica.Error != "" {
			out.Error = &replica.Error
		}
	}

	stored := reportedSize(v, r.ID, storage)
	out.Blobs = stored.Blobs
	out.Bytes = stored.Bytes
	out.Deleted = stored.Deleted
	out.Bucket = buckets.CopyOf(v, r.ID, storage)

	return out
}

// copyState returns the most important state of a copy.
func copyState(v *fsm.View, r *catalog.Repository, storage string) string {
	replica, known := v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, storage))
	if _, exists := v.Nodes.Get(storage); !exists {
		return "gone"
	}

	switch {
	case known && replica.Lost > 0:
		return "damaged"
	case storage == r.Storages[0]:
		return "written"
	case volumes.IsWhole(v.Tables, r, storage):
		return "whole"
	}

	for j := range v.Jobs.By("active", storage) {
		if j.Kind == catalog.CopyJob && j.Repository == r.ID {
			return "copying"
		}
	}

	if known && replica.AsOf != 0 {
		return "behind"
	}

	return "empty"
}

// reportedSize returns the figures of a copy as its storage has reported them. Without a report, it
// returns the figures of the last job. Older storages never report.
func reportedSize(v *fsm.View, repository, storage string) usage.Report {
	u := v.UsageOf(repository, storage)
	c, ok := v.RepositoryCopies.Get(catalog.RepositoryCopyID(repository, storage))
	if ok && u.ReportIndex == 0 {
		return usage.Report{Blobs: c.Blobs, Bytes: c.Bytes}
	}

	return u.Report
}
