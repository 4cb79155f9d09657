package bucket

import (
	"context"
	"errors"
	"slices"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// A deleted or lost blob still occupies its name, because a rebuilt index takes the oldest version of a name
// for the blob. So an upload with other content may use the name only after the old object has left the
// bucket. The rules for a repository's key file are stricter.

// resolveNameConflicts prepares an upload to a name whose objects are all deleted or lost. It removes
// those with other content, and fails if one of them must stay. It returns the objects that remain.
func (s *Store) resolveNameConflicts(
	ctx context.Context, u *upload, existing []index.Object,
) (remaining []index.Object, err error) {
	if u.Name == blob.KeyName {
		if err := s.checkKeyFile(ctx, u, existing); err != nil {
			return nil, err
		}
	}

	for _, old := range existing {
		if old.IsUndescribed() {
			if old, err = s.matchUndescribed(ctx, u, old); err != nil {
				return nil, err
			}
		}

		gone, err := s.isGone(ctx, old, u)

		switch {
		case err != nil:
		case gone && old.IsDeleted():
			err = s.index.Remove(old)
		case gone, old.Sum == u.Sum:
			remaining = append(remaining, old)
		default:
			err = s.removeOtherContent(ctx, old)
		}

		if err != nil {
			return nil, err
		}
	}

	return remaining, nil
}

// isGone reports whether the bucket no longer has an old object. If the upload has other content, a listing
// must confirm that, because servers sometimes answer 404 for an object that exists.
func (s *Store) isGone(ctx context.Context, old index.Object, u *upload) (bool, error) {
	_, err := s.client.Head(ctx, old.Key(), s.versionID(old))
	if !errors.Is(err, s3.ErrMissing) {
		return false, err
	}
	if old.Sum == u.Sum {
		return true, nil
	}

	listed, err := s.worker.IsListed(ctx, old)
	if listed {
		err = s.tryAgain("%s: %w", old.Key(), s3.ErrContradiction)
	}

	return true, err
}

// checkKeyFile returns an error if an upload would give a repository a different key file. That would make all
// its backups unreadable, so it is refused even if the old key file is lost or deleted. Only a namespace
// without blobs may get a new one.
func (s *Store) checkKeyFile(ctx context.Context, u *upload, existing []index.Object) error {
	key := u.object().Key()
	if len(existing) == 0 {
		return s.checkUnindexedKeyFile(ctx, u)
	}

	totals := s.index.Totals(u.Namespace)
	isPurged := totals.Blobs+totals.Lost == 0
	mayMatch := func(old index.Object) bool { return old.Sum == u.Sum || old.IsUndescribed() }

	// If one object isn't deleted, only that one is compared: the deleted ones are duplicates or forgeries.
	if i := slices.IndexFunc(existing, func(old index.Object) bool { return !old.IsDeleted() }); i >= 0 {
		existing = existing[i : i+1]
	}
	if isPurged || slices.ContainsFunc(existing, mayMatch) {
		return nil
	}

	return s.otherKeyFileError(key)
}

// checkUnindexedKeyFile returns an error if the bucket has a different key file that the index lacks. A
// conditional PUT (If-None-Match) isn't enough: some servers ignore the condition, and it doesn't see versions
// behind a delete marker.
func (s *Store) checkUnindexedKeyFile(ctx context.Context, u *upload) error {
	o := u.object()

	for listed, err := range s.client.ListVersions(ctx, o.Key()) {
		if err != nil {
			return err
		}
		if listed.Key != o.Key() || listed.DeleteMarker || listed.Size == 0 {
			continue
		}

		o.Version = listed.VersionID
		if err = s.fetchVerified(ctx, o); errors.Is(err, errDamaged) {
			return s.otherKeyFileError(o.Key())
		}
		if err != nil {
			return s.tryAgain("%w", err)
		}
	}

	return nil
}

func (s *Store) otherKeyFileError(key string) error {
	return s.refuse("the repository has had another key file, %s, and no other content gets that name; "+
		"repair it from a copy, or run: bcm client update CLIENT --new-repository", key)
}

// matchUndescribed downloads an undescribed object and compares it with an upload. It returns the object with
// the upload's checksum if the content is the same, or if the upload may repair it.
func (s *Store) matchUndescribed(ctx context.Context, u *upload, old index.Object) (index.Object, error) {
	same := old
	same.Sum, same.Unverified = u.Sum, false

	err := s.fetchVerified(ctx, same)
	// An empty object may always be replaced. Only uploads that copy a blob from another storage have Created
	// set; they may replace any object but the key file.
	isRepair := old.Size == 0 || !u.Created.IsZero() && u.Name != blob.KeyName

	switch {
	case err == nil, errors.Is(err, errDamaged) && isRepair:
		return same, nil
	case errors.Is(err, errDamaged):
		return old, s.refuse("%s has other content, and %s", old.Key(), old.Lost)
	default:
		return old, s.tryAgain("%w", err)
	}
}

// removeOtherContent removes an object whose name is needed for other content, and fails if the object is
// still locked or kept for reads as of an earlier time.
func (s *Store) removeOtherContent(ctx context.Context, old index.Object) error {
	stillKept := old.IsDeleted() && !old.Discarded && s.now().Before(old.Deleted.Add(s.opt.KeepDeleted))
	if stillKept || s.client.Now().Before(old.LockedUntil) {
		return s.refuse("it keeps an earlier blob %s with other content until %s; "+
			"wait until then, or run: bcm client update CLIENT --new-repository",
			old.Key(), old.RemovableAt(s.opt.KeepDeleted).UTC().Format(time.RFC3339))
	}
	// The index has the object as missing, but isGone has just found it. It may be intact, so it isn't
	// deleted.
	if old.IsMissing() {
		return s.tryAgain("%s: %w", old.Key(), s3.ErrContradiction)
	}

	if err := s.client.Delete(ctx, old.Key(), s.versionID(old)); err != nil {
		return err
	}

	return s.index.Remove(old)
}
