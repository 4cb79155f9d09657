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

// resolveNameConflicts prepares an upload to a name whose objects are all deleted or lost. It removes
// those with other content, and fails if one of them must stay. It returns the objects that remain.
func (s *Store) resolveNameConflicts(
	ctx context.Context, u *upload, existing []index.Object,
) (remaining []index.Object, err error) {
	if u.Name == blob.KeyName {
		if err := s.checkKey(ctx, u, existing); err != nil {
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

// isGone reports whether the bucket lacks an object. If the upload has other content, a listing must
// agree.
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

// checkKey returns an error unless an upload may have the name of the repository's key file. Other
// content would make all backups unreadable, whatever has happened to the object.
func (s *Store) checkKey(ctx context.Context, u *upload, existing []index.Object) error {
	key := u.object().Key()
	if len(existing) == 0 {
		return s.checkUnknownKey(ctx, u)
	}

	totals := s.index.Totals(u.Namespace)
	isPurged := totals.Blobs+totals.Lost == 0
	mayMatch := func(old index.Object) bool { return old.Sum == u.Sum || old.IsUndescribed() }

	// Once the index has a current object, the deleted ones are duplicates or forgeries.
	if i := slices.IndexFunc(existing, func(old index.Object) bool { return !old.IsDeleted() }); i >= 0 {
		existing = existing[i : i+1]
	}
	if isPurged || slices.ContainsFunc(existing, mayMatch) {
		return nil
	}

	return s.otherKeyError(key)
}

// checkUnknownKey looks for a key file that the index lacks. The upload's condition isn't enough: some
// servers ignore it, and it doesn't see hidden versions.
func (s *Store) checkUnknownKey(ctx context.Context, u *upload) error {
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
			return s.otherKeyError(o.Key())
		}
		if err != nil {
			return s.tryAgain("%w", err)
		}
	}

	return nil
}

func (s *Store) otherKeyError(key string) error {
	return s.refuse("the repository has had another key file, %s, and no other content gets that name; "+
		"repair it from a copy, or run: bcm client update CLIENT --new-repository", key)
}

// matchUndescribed gives an undescribed object the checksum of an upload with the same content. Other content
// may only replace an empty object, or come from another storage's copy.
func (s *Store) matchUndescribed(ctx context.Context, u *upload, old index.Object) (index.Object, error) {
	same := old
	same.Sum, same.Unverified = u.Sum, false

	err := s.fetchVerified(ctx, same)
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

// removeOtherContent removes an object whose name is needed for other content, if it needn't stay.
func (s *Store) removeOtherContent(ctx context.Context, old index.Object) error {
	stillKept := old.IsDeleted() && !old.Discarded && s.now().Before(old.Deleted.Add(s.opt.KeepDeleted))
	if stillKept || s.client.Now().Before(old.LockedUntil) {
		return s.refuse("it keeps an earlier blob %s with other content until %s; "+
			"wait until then, or run: bcm client update CLIENT --new-repository",
			old.Key(), old.RemovableAt(s.opt.KeepDeleted).UTC().Format(time.RFC3339))
	}
	if old.IsMissing() { // it was asked for a moment ago, so it may be intact
		return s.tryAgain("%s: %w", old.Key(), s3.ErrContradiction)
	}

	if err := s.client.Delete(ctx, old.Key(), s.versionID(old)); err != nil {
		return err
	}

	return s.index.Remove(old)
}
