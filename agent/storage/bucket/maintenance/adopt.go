package maintenance

import (
	"context"
	"errors"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// These functions handle versions that the listing shows and the index lacks. Each one is adopted as a blob,
// discarded as a duplicate, or reported as foreign, which means that no owner of the bucket stored it.

// surplus is the value of [index.Object.Lost] for a version that is never served and only waits for its
// removal.
const surplus = "not the version in use"

// errNoMetadata is returned for an object that lacks the metadata of a blob.
var errNoMetadata = errors.New("the object has no time and checksum")

// isSimpleAdoption reports whether a name that the index lacks can be adopted without a full examination. That
// is true of nearly all names in a rebuild.
func (e *examination) isSimpleAdoption() bool {
	hasOneVersion := len(e.versions) == 1 && len(e.markers) == 0
	if !e.comparison.catchUp || !hasOneVersion || !index.NeedsLock(e.blob.Name) {
		return false
	}

	listed := e.versions[0]

	return !e.comparison.isReportedAsForeign(listed) && !isArchived(listed) &&
		(e.inSnapshot == nil || e.inSnapshot.Lost == "")
}

// adoptSimple adopts the only version of a name with one request. If that fails for this object, it examines
// the name fully.
func (e *examination) adoptSimple(ctx context.Context) error {
	listed := e.versions[0]

	o, err := e.fromBucket(s3.WithAccount(ctx, e.blob.Namespace), listed)
	if isTemporary(ctx, err) {
		return err
	}
	if err != nil {
		return e.run(ctx)
	}

	e.compareWithSnapshot(o)

	return e.comparison.adoptLater(o)
}

// reject reports a version as foreign when the index has no blob of its name.
func (e *examination) reject(listed s3.Object) {
	e.comparison.reportForeign(listed, notOurs)
	e.noteUnusableVersion()
}

// noteUnusableVersion notes that a listed version can't be served. If the index snapshot has a blob of
// that name and no other version is adopted, the blob counts as lost at the end of the comparison.
func (e *examination) noteUnusableVersion() {
	e.comparison.mu.Lock()
	defer e.comparison.mu.Unlock()

	if e.inSnapshot != nil {
		e.comparison.unusable = append(e.comparison.unusable, *e.inSnapshot)
	}
}

// compareWithSnapshot reports a blob whose checksum differs from that in the index snapshot. One of the two is
// forged. The object is believed, because only it can have an object lock.
func (e *examination) compareWithSnapshot(o index.Object) {
	if e.inSnapshot != nil && e.inSnapshot.Sum != o.Sum {
		e.worker.findings.add(e.key, differsFromSnapshot)
	}
}

// fromListing returns an object with only the fields that a listing provides.
func (e *examination) fromListing(listed s3.Object) index.Object {
	return index.Object{
		Namespace: e.blob.Namespace,
		Name:      e.blob.Name,
		Version:   listed.VersionID,
		ETag:      listed.ETag,
		Size:      listed.Size,
		Created:   arrivalOf(listed),
		Arrived:   arrivalOf(listed),
	}
}

// fromSnapshot describes a version without a request, if the index snapshot knows it.
func (e *examination) fromSnapshot(listed s3.Object) (index.Object, bool) {
	if e.inSnapshot == nil || !isVersionOf(*e.inSnapshot, listed) || looksChanged(*e.inSnapshot, listed) {
		return index.Object{}, false
	}

	o := e.comparison.snapshot.sanitise(*e.inSnapshot, arrivalOf(listed))
	o.Version, o.ETag = listed.VersionID, listed.ETag
	o.Size = listed.Size

	return o, true
}

// fromBucket asks the bucket to describe a version. With [errNoMetadata], the result lacks only the metadata.
func (e *examination) fromBucket(ctx context.Context, listed s3.Object) (index.Object, error) {
	return e.worker.describe(ctx, e.fromListing(listed))
}

// examineUnknown examines a listed version that the index lacks. Versions come oldest first.
func (e *examination) examineUnknown(ctx context.Context, listed s3.Object) error {
	if e.comparison.isReportedAsForeign(listed) {
		e.comparison.reportForeign(listed, notOurs)
		return nil
	}

	o, err := e.fromBucket(ctx, listed)
	isBlob := err == nil
	if !isBlob && !errors.Is(err, errNoMetadata) {
		return err
	}

	original, found, err := e.original()
	switch {
	case err != nil:
		return err
	case isBlob && !index.NeedsLock(o.Name):
		return e.examineReplaceable(o)
	case found && original.IsUndescribed():
		o.Unverified = !isBlob
		return e.examineSuccessor(original, o, listed)
	case found && index.NeedsLock(o.Name):
		return e.examineAdditionalVersion(ctx, original, o, listed)
	case !isBlob:
		return e.examineWithoutMetadata(ctx, o, listed)
	case e.mayBeOurs(o):
		return e.adopt(ctx, o, listed)
	}

	e.reject(listed)

	return nil
}

// original returns the object that defines the content of the name: the one that isn't deleted, or
// else a deleted one.
func (e *examination) original() (index.Object, bool, error) {
	known, err := e.worker.index.Get(e.blob.Namespace, e.blob.Name)

	i := slices.IndexFunc(known, func(o index.Object) bool { return !o.IsDeleted() })
	if i < 0 {
		i = slices.IndexFunc(known, func(o index.Object) bool { return o.Lost == "" })
	}
	if i < 0 {
		return index.Object{}, false, err
	}

	return known[i], true, nil
}

// mayBeOurs reports whether an owner of the bucket may have stored an object that the index lacks.
func (e *examination) mayBeOurs(o index.Object) bool {
	return e.comparison.catchUp || !o.Arrived.After(e.worker.readState().WatchedSince) || e.worker.uploads.contains(o)
}

// adopt adds a listed version to the index as the blob of its name.
func (e *examination) adopt(ctx context.Context, o index.Object, listed s3.Object) error {
	if isArchived(listed) {
		e.comparison.reportVersion(listed, archived)
	}

	e.compareWithSnapshot(o)
	if err := e.worker.index.Put(o); err != nil {
		return err
	}
	if e.inSnapshot == nil || e.inSnapshot.Lost == "" || !e.comparison.snapshot.mayCheckLost() {
		return nil
	}

	// The index snapshot alone must not make a blob count as lost.
	result, err := e.worker.download(ctx, o, noThrottle)
	if err == nil {
		_, err = e.worker.record(ctx, o, result)
	}

	return err
}

// examineReplaceable examines an unknown version of a name that gets no object lock. Uploads that seemed to
// fail leave such versions behind, so they aren't tampering.
func (e *examination) examineReplaceable(o index.Object) error {
	current, taken, err := e.worker.index.Current(o.Namespace, o.Name)
	if err != nil {
		return err
	}

	isNewest := o.Version == e.versions[len(e.versions)-1].VersionID
	isWanted := e.comparison.catchUp || !taken && blob.IsReplaceable(o.Name)

	switch {
	case !isNewest || !isWanted:
		return e.worker.index.Put(e.worker.discarded(o))
	case taken:
		return e.worker.index.Put(e.worker.discarded(current), o)
	}

	return e.worker.index.Put(o)
}

// examineAdditionalVersion examines an additional version of a blob. It is a duplicate from a retry or a
// repair if it has the same content, and tampering otherwise.
func (e *examination) examineAdditionalVersion(
	ctx context.Context, original, additional index.Object, listed s3.Object,
) (err error) {
	if original.Unverified && original.Lost == "" {
		if original, err = e.worker.VerifyHoldingName(ctx, original); errors.Is(err, blob.ErrMissing) {
			return nil // the next comparison examines the additional version without it
		}
		if err != nil {
			return err
		}
	}

	// The original is lost, and its checksum comes only from the index snapshot, which may be forged. That
	// must not disqualify an object that exists, so the original is dropped.
	if original.Unverified {
		if err := e.worker.index.Remove(original); err != nil {
			return err
		}

		return e.examineUnknown(ctx, listed)
	}

	isDuplicate, err := e.hasSameContent(ctx, original, additional)
	if err != nil {
		return err
	}
	if isDuplicate {
		return e.keepIntact(ctx, original, additional)
	}

	// If the original was adopted or is lost, the additional version may be the genuine one. It is then
	// reported, but not removed.
	if !original.Arrived.IsZero() || original.Lost != "" {
		e.comparison.reportForeign(listed, overwritten)
		return nil
	}

	e.comparison.reportVersion(listed, overwritten)

	return e.worker.index.Put(e.worker.discarded(additional))
}

// hasSameContent compares two versions by size and ETag, or else by a download. It ignores the additional
// version's metadata, which can be forged.
func (e *examination) hasSameContent(ctx context.Context, original, additional index.Object) (bool, error) {
	if additional.Size != original.Size {
		return false, nil
	}
	if additional.ETag == original.ETag {
		return true, nil
	}

	additional.Sum = original.Sum
	result, err := e.worker.download(ctx, additional, noThrottle)
	if err == nil && result.damage == missing {
		err = &s3.Error{Kind: s3.ErrMissing, Key: e.key}
	}

	return err == nil && result.damage == "", err
}

// keepIntact keeps the original if it is intact, and otherwise an intact duplicate.
func (e *examination) keepIntact(ctx context.Context, original, duplicate index.Object) error {
	if original.InUse() {
		result, err := e.worker.download(ctx, original, noThrottle)
		if err != nil {
			return err
		}
		if original, err = e.worker.record(ctx, original, result); err != nil {
			return err
		}
	}

	if original.Lost == "" {
		return e.worker.index.Put(e.worker.discarded(duplicate))
	}

	replacement := original
	replacement.Version, replacement.ETag = duplicate.Version, duplicate.ETag
	replacement.Mode, replacement.LockedUntil = duplicate.Mode, duplicate.LockedUntil
	replacement.Lost = ""

	result, err := e.worker.download(ctx, replacement, noThrottle)
	if err != nil {
		return err
	}
	if result.damage != "" {
		return e.worker.index.Put(e.worker.discarded(duplicate))
	}

	e.worker.log.Info("a lost blob was found in another version", "key", e.key)

	return e.worker.index.Put(e.worker.discarded(original), replacement)
}

// discarded marks an object so that it is never served, and is removed as soon as its object lock ends.
func (w *Worker) discarded(o index.Object) index.Object {
	o.Deleted, o.Discarded = w.cfg.Now(), true
	if o.Lost == "" {
		o.Lost = surplus
	}

	return o
}
