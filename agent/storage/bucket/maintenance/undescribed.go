package maintenance

import (
	"context"
	"errors"
	"fmt"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// An object is undescribed if a listing shows it but its checksum is unknown: the bucket refuses to return its
// metadata, or the metadata is missing. It may be a genuine blob, so it is recorded as lost instead of being
// ignored.

// keepUndescribed records a listed version as undescribed. Its name then stays taken, another storage can
// repair it, and the bucket is asked for it again.
func (e *examination) keepUndescribed(listed s3.Object, why string) error {
	o := e.fromListing(listed)
	o.Unverified = true

	return e.worker.setLost(o, why)
}

// examineWithoutMetadata examines a version that has no blob metadata and whose name the index lacks. Tools
// that copy a bucket drop metadata, and the index snapshot may still have the checksum.
func (e *examination) examineWithoutMetadata(ctx context.Context, o index.Object, listed s3.Object) error {
	switch {
	case !e.comparison.catchUp:
		e.reject(listed)
		return nil
	case !index.NeedsLock(o.Name):
		return e.worker.index.Put(e.worker.discarded(o)) // no backup depends on it
	case e.inSnapshot == nil:
		return e.keepUndescribed(listed, index.NoMetadata)
	}

	isSame, err := e.hasSameContent(ctx, *e.inSnapshot, o)
	if err != nil {
		return err
	}

	o.Sum, o.Created = e.inSnapshot.Sum, notAfter(e.inSnapshot.Created, o.Arrived)
	if isSame {
		return e.adopt(ctx, o, listed)
	}

	e.reject(listed)

	return nil
}

// describeAgain asks for the metadata of an undescribed object. The caller holds the mutex of the name.
func (w *Worker) describeAgain(ctx context.Context, o index.Object) (index.Object, error) {
	described, err := w.describe(s3.WithAccount(ctx, o.Namespace), o)
	_, isAnswer := errors.AsType[*s3.Error](err)

	switch {
	case err == nil:
		described.Lost = ""
	case errors.Is(err, errNoMetadata) && o.Lost != index.NoMetadata:
		described.Lost = index.NoMetadata
	case errors.Is(err, errNoMetadata), isAnswer && !isTemporary(ctx, err):
		return o, nil
	default:
		return o, err
	}

	return described, w.index.Put(described)
}

// examineSuccessor examines an additional version of an undescribed object. Copying a bucket again with
// its metadata adds such versions.
func (e *examination) examineSuccessor(original, successor index.Object, listed s3.Object) error {
	switch {
	case original.Lost == index.Refused: // wait until the original can be read: the oldest version is the blob
		return nil
	case successor.Unverified || successor.ETag != original.ETag:
		e.comparison.reportForeign(listed, overwritten)
		return nil
	}

	return e.worker.index.Put(e.worker.discarded(original), successor)
}

// forgetUndescribed gives up an undescribed object. It stays in the bucket, because nobody knows what
// it is. The caller holds the mutex of the name.
func (w *Worker) forgetUndescribed(o index.Object) error {
	w.findings.ignore(foreignFingerprint(o))

	return errors.Join(w.findings.save(), w.index.Remove(o))
}

// Problems describes the objects that the storage can't use because their checksums are unknown.
func (w *Worker) Problems() (problems []string) {
	var bare, refused int64
	for _, totals := range w.index.Namespaces() {
		bare, refused = bare+totals.NoMetadata, refused+totals.Refused
	}

	if bare > 0 {
		problems = append(problems, fmt.Sprintf("the metadata is missing on %d of its objects; if the bucket was "+
			"copied, copy it again with: rclone copy -M --ignore-times", bare))
	}
	if refused > 0 {
		problems = append(problems, fmt.Sprintf("the server refuses to serve %d of its objects; "+
			"check the rights of the keys and the provider's limits", refused))
	}

	return problems
}
