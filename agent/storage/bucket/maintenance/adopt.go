package maintenance

import (
	"context"
	"errors"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// surplus is the reason why a version that only waits for its removal is never served.
const surplus = "not the version in use"

// errNoBlob is returned for an object that lacks the metadata of a blob.
var errNoBlob = errors.New("the object has no time and checksum")

// isPlainAdoption reports whether a name that the index lacks can be adopted without looking closer,
// as nearly all names can in a rebuild.
func (e *examination) isPlainAdoption() bool {
	if !e.catchUp || len(e.versions) != 1 || len(e.markers) > 0 || !index.NeedsLock(e.blob.Name) {
		return false
	}

	listed := e.versions[0]

	return !e.isForeign(listed) && !isArchived(listed) && (e.copied == nil || e.copied.Lost == "")
}

func (e *examination) adoptPlain(ctx context.Context) error {
	listed := e.versions[0]

	o, err := e.fromBucket(s3.WithAccount(ctx, e.blob.Namespace), listed)
	if isTemporary(ctx, err) {
		return err
	}
	if err != nil {
		return e.run(ctx)
	}

	e.compareWithCopy(o)

	return e.adoptLater(o)
}

// reject reports a version of a name for which the index has no blob.
func (e *examination) reject(listed s3.Object) {
	e.reportForeign(listed, notOurs)
	e.displace()
}

// displace notes that a listed version can't stand for the blob that the copy of the index knows.
func (e *examination) displace() {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.copied != nil {
		e.displaced = append(e.displaced, *e.copied)
	}
}

// compareWithCopy reports a blob that the copy of the index knows with other content. One of the two is
// forged, and only the object can be protected by a lock.
func (e *examination) compareWithCopy(o index.Object) {
	if e.copied != nil && e.copied.Sum != o.Sum {
		e.findings.add(e.key, differsFromCopy)
	}
}

// fromListing returns the facts about a version that a listing has.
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

// fromCopy describes a version without a request, if the copy of the index knows it.
func (e *examination) fromCopy(listed s3.Object) (index.Object, bool) {
	if e.copied == nil || !isVersionOf(*e.copied, listed) || looksChanged(*e.copied, listed) {
		return index.Object{}, false
	}

	o := e.copy.distrust(*e.copied, arrivalOf(listed))
	o.Version, o.ETag = listed.VersionID, listed.ETag
	o.Size = listed.Size

	return o, true
}

// fromBucket asks the bucket to describe a version. With [errNoBlob], the result lacks only the metadata.
func (e *examination) fromBucket(ctx context.Context, listed s3.Object) (index.Object, error) {
	return e.described(ctx, e.fromListing(listed))
}

// examineUnknown examines a listed version that the index lacks. Versions come oldest first.
func (e *examination) examineUnknown(ctx context.Context, listed s3.Object) error {
	if e.isForeign(listed) {
		e.reportForeign(listed, notOurs)
		return nil
	}

	o, err := e.fromBucket(ctx, listed)
	isBlob := err == nil
	if !isBlob && !errors.Is(err, errNoBlob) {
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
		return e.examineRival(ctx, original, o, listed)
	case !isBlob:
		return e.examineBare(ctx, o, listed)
	case e.mayBeOurs(o):
		return e.adopt(ctx, o, listed)
	}

	e.reject(listed)

	return nil
}

// original returns the object that defines the content of the name: the one that isn't deleted, or
// else a deleted one.
func (e *examination) original() (index.Object, bool, error) {
	known, err := e.index.Get(e.blob.Namespace, e.blob.Name)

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
	return e.catchUp || !o.Arrived.After(e.readState().WatchedSince) || e.uploads.contains(o)
}

func (e *examination) adopt(ctx context.Context, o index.Object, listed s3.Object) error {
	if isArchived(listed) {
		e.reportListed(listed, archived)
	}

	e.compareWithCopy(o)
	if err := e.index.Put(o); err != nil {
		return err
	}
	if e.copied == nil || e.copied.Lost == "" || !e.copy.mayDownload() {
		return nil
	}

	// The copy alone must not make a blob count as lost.
	result, err := e.download(ctx, o, noThrottle)
	if err == nil {
		_, err = e.record(ctx, o, result)
	}

	return err
}

// examineReplaceable examines an unknown version of a name without a lock. Uploads that seemed to fail
// leave such versions behind, so they aren't tampering.
func (e *examination) examineReplaceable(o index.Object) error {
	current, taken, err := e.index.Current(o.Namespace, o.Name)
	if err != nil {
		return err
	}

	isNewest := o.Version == e.versions[len(e.versions)-1].VersionID
	isWanted := e.catchUp || !taken && blob.IsReplaceable(o.Name)

	switch {
	case !isNewest || !isWanted:
		return e.index.Put(e.discarded(o))
	case taken:
		return e.index.Put(e.discarded(current), o)
	}

	return e.index.Put(o)
}

// examineRival examines a further version of a blob. It is a duplicate from a retry or a repair if it
// has the same content, and tampering otherwise.
func (e *examination) examineRival(ctx context.Context, original, rival index.Object, listed s3.Object) (err error) {
	if original.Unverified && original.Lost == "" {
		if original, err = e.VerifyLocked(ctx, original); errors.Is(err, blob.ErrMissing) {
			return nil // the next comparison examines the rival without it
		}
		if err != nil {
			return err
		}
	}

	// Only the copy of the index describes a lost original, and it must not decide against a real object.
	if original.Unverified {
		if err := e.index.Remove(original); err != nil {
			return err
		}

		return e.examineUnknown(ctx, listed)
	}

	isDuplicate, err := e.hasSameContent(ctx, original, rival)
	if err != nil {
		return err
	}
	if isDuplicate {
		return e.keepIntact(ctx, original, rival)
	}

	// The original may itself be foreign if it was adopted, so the rival is then left alone.
	if !original.Arrived.IsZero() || original.Lost != "" {
		e.reportForeign(listed, overwritten)
		return nil
	}

	e.reportListed(listed, overwritten)

	return e.index.Put(e.discarded(rival))
}

// hasSameContent doesn't go by the rival's metadata, which anybody can choose.
func (e *examination) hasSameContent(ctx context.Context, original, rival index.Object) (bool, error) {
	if rival.Size != original.Size {
		return false, nil
	}
	if rival.ETag == original.ETag {
		return true, nil
	}

	rival.Sum = original.Sum
	result, err := e.download(ctx, rival, noThrottle)
	if err == nil && result.damage == missing {
		err = &s3.Error{Kind: s3.ErrMissing, Key: e.key}
	}

	return err == nil && result.damage == "", err
}

// keepIntact keeps the original if it is intact, and otherwise an intact duplicate.
func (e *examination) keepIntact(ctx context.Context, original, duplicate index.Object) error {
	if original.InUse() {
		result, err := e.download(ctx, original, noThrottle)
		if err != nil {
			return err
		}
		if original, err = e.record(ctx, original, result); err != nil {
			return err
		}
	}

	if original.Lost == "" {
		return e.index.Put(e.discarded(duplicate))
	}

	replacement := original
	replacement.Version, replacement.ETag = duplicate.Version, duplicate.ETag
	replacement.Mode, replacement.LockedUntil = duplicate.Mode, duplicate.LockedUntil
	replacement.Lost = ""

	result, err := e.download(ctx, replacement, noThrottle)
	if err != nil {
		return err
	}
	if result.damage != "" {
		return e.index.Put(e.discarded(duplicate))
	}

	e.log.Info("a lost blob was found in another version", "key", e.key)

	return e.index.Put(e.discarded(original), replacement)
}

// discarded returns an object that is removed as soon as its lock allows, and never served.
func (w *Worker) discarded(o index.Object) index.Object {
	o.Deleted, o.Discarded = w.cfg.Now(), true
	if o.Lost == "" {
		o.Lost = surplus
	}

	return o
}
