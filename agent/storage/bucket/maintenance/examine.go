package maintenance

import (
	"context"
	"errors"
	"slices"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// The kinds of tampering, as reports describe them.
const (
	hidden              = "hidden by a delete marker"
	overwritten         = "overwritten with other content"
	removed             = "removed from the bucket"
	archived            = "moved to an archive class"
	notOurs             = "not stored by this storage"
	readRefused         = "can't be read with the storage's keys"
	differsFromSnapshot = "has other content than the index snapshot says"
	forged              = "doesn't match the objects in the bucket"
)

// examination brings the index and the bucket into agreement about one name.
type examination struct {
	history // what the listing shows for the name

	worker     *Worker
	comparison *comparison   // to which the examination belongs
	blob       index.Object  // only its namespace and name are used
	inSnapshot *index.Object // what the index snapshot says about the name; nil if nothing
}

// newExamination returns the examination of a blob's name.
func (c *comparison) newExamination(blob index.Object, listed history) *examination {
	return &examination{
		history:    listed,
		worker:     c.worker,
		comparison: c,
		blob:       blob,
	}
}

// matches reports whether the listing shows exactly the objects of the index.
func (e *examination) matches(known []index.Object) bool {
	if len(e.markers) > 0 || len(known) != len(e.versions) {
		return false
	}

	for _, o := range known {
		listed, found := e.find(o)
		if !found || looksChanged(o, listed) || isArchived(listed) {
			return false
		}
		if mayReappear(o) || e.mustUndelete(o) || lacksVersion(o, listed) {
			return false
		}
	}

	return true
}

// lacksVersion reports whether an object was stored before the bucket had versions.
func lacksVersion(o index.Object, listed s3.Object) bool {
	return o.Version == "" && listed.VersionID != ""
}

func (e *examination) mustUndelete(o index.Object) bool {
	return e.comparison.undelete && o.IsDeleted() && o.Lost == "" && index.NeedsLock(o.Name)
}

func (e *examination) run(ctx context.Context) error {
	ctx = s3.WithAccount(ctx, e.blob.Namespace)

	unlock, err := e.worker.index.Lock(ctx, e.blob.Namespace, e.blob.Name)
	if err != nil {
		return err
	}
	defer unlock()

	if err := e.examineVersions(ctx); err != nil {
		return err
	}

	known, err := e.worker.index.Get(e.blob.Namespace, e.blob.Name)
	if len(known) > 0 {
		e.comparison.unhide(ctx, e.history)
		return nil
	}

	// Markers without a blob stay, because the operator may have hidden a foreign object with one.
	for _, marker := range e.markers {
		e.comparison.reportVersion(marker, hidden)
	}

	return err
}

func (e *examination) examineVersions(ctx context.Context) error {
	known, err := e.worker.index.Get(e.blob.Namespace, e.blob.Name)
	if err != nil {
		return err
	}

	for _, o := range known {
		if listed, found := e.find(o); found {
			err = e.examineKnown(ctx, o, listed)
		} else {
			err = e.examineAbsent(ctx, o)
		}

		if isRefusal(ctx, err) && o.Lost != "" {
			continue // it stays lost, and is asked for again
		}
		if err := e.tolerate(ctx, s3.Object{Key: e.key, VersionID: o.Version}, err); err != nil {
			return err
		}
	}

	if known, err = e.worker.index.Get(e.blob.Namespace, e.blob.Name); err != nil {
		return err
	}

	for _, listed := range e.versions {
		if slices.ContainsFunc(known, func(o index.Object) bool { return isVersionOf(o, listed) }) {
			continue
		}
		if err := e.tolerateUnknown(ctx, listed, e.examineUnknown(ctx, listed)); err != nil {
			return err
		}
	}

	return nil
}

// tolerate reports it as a finding if the bucket refuses to serve a single object, and lets the comparison
// continue. Anybody with write access can store an object that this node can't read. Other errors are
// returned.
func (e *examination) tolerate(ctx context.Context, listed s3.Object, err error) error {
	if !isRefusal(ctx, err) {
		return err
	}

	e.noteUnusableVersion()
	if errors.Is(err, s3.ErrMissing) {
		return nil // removed since the listing
	}

	if !e.worker.findings.isReported(versionFingerprint(listed, readRefused)) {
		confirmed, err := e.comparison.isStillListed(ctx, listed)
		if err != nil || !confirmed {
			return err
		}
	}

	e.comparison.reportVersion(listed, readRefused)
	e.comparison.noteRefusal(err)

	return nil
}

// tolerateUnknown is like tolerate, for a version that the index lacks. If it may be a blob, it is kept as
// lost: leaving it out would make listings incomplete without an error.
func (e *examination) tolerateUnknown(ctx context.Context, listed s3.Object, refusal error) error {
	if !isRefusal(ctx, refusal) {
		return refusal
	}

	_, taken, err := e.original()
	if err != nil {
		return err
	}

	isReported := e.worker.findings.isReported(versionFingerprint(listed, readRefused))
	if taken || isReported || !index.NeedsLock(e.blob.Name) || !e.mayBeOurs(e.fromListing(listed)) {
		return e.tolerate(ctx, listed, refusal)
	}

	confirmed, err := e.comparison.isStillListed(ctx, listed)
	if err != nil || !confirmed {
		e.noteUnusableVersion()
		return err
	}

	e.comparison.noteRefusal(refusal)

	return e.keepUndescribed(listed, index.Refused)
}

// isRefusal reports whether an error is the bucket's answer about a single object.
func isRefusal(ctx context.Context, err error) bool {
	_, fromBucket := errors.AsType[*s3.Error](err)

	return fromBucket && !isTemporary(ctx, err)
}

// examineKnown examines an object that is in the index and in the listing.
func (e *examination) examineKnown(ctx context.Context, o index.Object, listed s3.Object) (err error) {
	if isArchived(listed) {
		e.comparison.reportVersion(listed, archived)
	}

	if lacksVersion(o, listed) {
		before := o
		o.Version = listed.VersionID
		change := index.Change{Remove: []index.Object{before}, Put: []index.Object{o}}
		if err := e.worker.index.Apply(change); err != nil {
			return err
		}
	}

	if e.mustUndelete(o) {
		if o, err = e.undeleted(o); err != nil {
			return err
		}
	}

	if o.IsUndescribed() {
		_, err = e.worker.describeAgain(ctx, o)
		return err
	}
	if !looksChanged(o, listed) && !mayReappear(o) {
		return nil
	}

	result, err := e.worker.download(ctx, o, noThrottle)
	switch {
	case err != nil:
		return err
	case result.damage != "" && !index.NeedsLock(o.Name):
		return e.worker.index.Remove(o) // replaced by an upload that seemed to fail
	case result.damage == damaged && o.Lost == "":
		e.worker.findings.add(e.key, overwritten)
	}

	_, err = e.worker.record(ctx, o, result)

	return err
}

// undeleted puts a deleted object back into use, unless another object of its name isn't deleted.
func (e *examination) undeleted(o index.Object) (index.Object, error) {
	_, taken, err := e.worker.index.Current(o.Namespace, o.Name)
	if err != nil || taken {
		return o, err
	}

	o.Deleted, o.Discarded = time.Time{}, false

	return o, e.worker.index.Put(o)
}

// examineAbsent examines an object of the index that the listing lacks.
func (e *examination) examineAbsent(ctx context.Context, o index.Object) error {
	deletedByLaterOwner := len(e.versions)+len(e.markers) == 0 && e.comparison.snapshot.showsDeletionOf(e.key)
	if o.Lost != "" && !o.IsUndescribed() && !deletedByLaterOwner {
		return nil
	}

	// The object may have been stored after the listing passed its key.
	_, refusal := e.worker.client.Head(ctx, e.key, e.worker.versionID(o))
	if !isRefusal(ctx, refusal) {
		return refusal
	}
	moved, err := e.followMove(ctx, o)
	if moved || err != nil {
		return err
	}

	switch {
	case !errors.Is(refusal, s3.ErrMissing):
		return refusal
	case deletedByLaterOwner || !index.NeedsLock(o.Name) || o.IsUndescribed():
		return e.worker.index.Remove(o)
	case o.IsDeleted():
		if !e.comparison.catchUp && !e.worker.isRemovable(o) {
			e.worker.findings.add(e.key, removed)
		}

		return e.worker.index.Remove(o)
	}

	// Another owner may have kept a duplicate instead, which the rest of the examination finds.
	if !e.comparison.catchUp || len(e.versions) == 0 {
		e.worker.findings.add(e.key, removed)
	}

	return e.worker.setLost(o, missing)
}

// followMove looks for the content of a missing object among the versions that the index lacks, and records
// the version that has it. A bucket that was copied to another server has other version IDs, and other object
// locks.
func (e *examination) followMove(ctx context.Context, o index.Object) (moved bool, err error) {
	known, err := e.worker.index.Get(o.Namespace, o.Name)
	if err != nil || o.Lost != "" {
		return false, err
	}

	for _, listed := range e.versions {
		if slices.ContainsFunc(known, func(other index.Object) bool { return isVersionOf(other, listed) }) {
			continue
		}

		found, err := e.fromBucket(ctx, listed)
		if err == nil || errors.Is(err, errNoMetadata) {
			moved, err = e.hasSameContent(ctx, o, found)
		}
		if err != nil {
			return false, err
		}

		if moved {
			next := withLock(o, s3.Lock{Mode: found.Mode, Until: found.LockedUntil})
			next.Version, next.ETag = found.Version, found.ETag

			return true, e.worker.index.Apply(index.Change{Remove: []index.Object{o}, Put: []index.Object{next}})
		}
	}

	return false, nil
}
