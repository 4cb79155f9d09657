package bucket

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// commit stores an upload in the bucket and records it in the index. The caller holds the name's mutex.
func (s *Store) commit(ctx context.Context, u *upload) (blob.Info, error) {
	if err := s.checkOwner(); err != nil {
		return blob.Info{}, err
	}

	existing, err := s.verifiedObjects(ctx, u.Namespace, u.Name)
	if err != nil {
		return blob.Info{}, err
	}

	i := slices.IndexFunc(existing, index.Object.InUse)
	if i >= 0 && !replaces(u.Upload) {
		return existing[i].Info(), existsError(u.Name)
	}

	if index.NeedsLock(u.Name) {
		if existing, err = s.resolveNameConflicts(ctx, u, existing); err != nil {
			return blob.Info{}, err
		}
	}

	o, err := s.storeOrRevive(ctx, u, existing)
	if err != nil {
		return blob.Info{}, err
	}
	if err := s.publish(o, existing); err != nil {
		return blob.Info{}, err
	}
	// The bucket already had another blob under this name, and that blob was adopted.
	if o.Sum != u.Sum {
		return o.Info(), existsError(u.Name)
	}

	if isCached(u.Name) {
		if err := s.cache.Add(u.file.Name(), u.Sum, u.Size, download{}); err != nil {
			s.log.Warn("could not cache a blob", "error", err)
		}
	}

	return o.Info(), nil
}

// verifiedObjects returns the objects of a name. First it verifies those that are unverified, and asks the
// bucket again for those that are lost. The caller holds the name's mutex.
func (s *Store) verifiedObjects(ctx context.Context, ns, name string) ([]index.Object, error) {
	all, err := s.index.Get(ns, name)
	if err != nil {
		return nil, err
	}

	for _, o := range all {
		if o.Lost == "" {
			_, err = s.worker.VerifyHoldingName(ctx, o)
		} else {
			_, err = s.worker.RecoverHoldingName(ctx, o)
		}

		if err != nil && !errors.Is(err, blob.ErrMissing) {
			return nil, err
		}
	}

	return s.index.Get(ns, name)
}

// storeOrRevive returns the object that will hold the upload's content. If a deleted object has the same
// content, it is revived, and nothing is uploaded. existing are all objects of the name.
func (s *Store) storeOrRevive(ctx context.Context, u *upload, existing []index.Object) (index.Object, error) {
	created := u.Created
	if created.IsZero() {
		created = s.now()
	}

	i := slices.IndexFunc(existing, func(o index.Object) bool { return o.Lost == "" })
	if i < 0 || !index.NeedsLock(u.Name) {
		return s.store(ctx, u, created, len(existing) == 0 && index.NeedsLock(u.Name))
	}

	o, err := s.worker.PrepareRevival(ctx, existing[i])
	if err != nil {
		return o, err
	}

	if !o.Discarded {
		o.Earlier = append(o.Earlier, index.Period{From: o.ExistsSince().UnixNano(), Until: o.Deleted.UnixNano()})
	}

	keptSince := s.now().Add(-s.opt.KeepDeleted).UnixNano()
	o.Earlier = slices.DeleteFunc(o.Earlier, func(p index.Period) bool { return p.Until <= keptSince })
	o.Created, o.Arrived = created, time.Time{}
	o.Deleted, o.Discarded = time.Time{}, false

	return o, nil
}

// store sends an upload to the bucket. With ifAbsent, the PUT is conditional, and an object that the bucket
// already has under the name is adopted instead of overwritten.
func (s *Store) store(ctx context.Context, u *upload, created time.Time, ifAbsent bool) (index.Object, error) {
	o := u.object()
	o.Created = created

	request := s3.Upload{
		Key:      o.Key(),
		Body:     u.file,
		Size:     u.Size,
		SHA256:   u.Sum,
		Metadata: o.Metadata(),
		IfAbsent: ifAbsent,
	}
	if u.Size > 0 {
		request.Metadata[blocksMetadata] = u.blocks.String()
	}
	if index.NeedsLock(u.Name) {
		request.Lock = s.newLock()
	}

	s.worker.AnnounceUpload(o)

	stored, err := s.client.Put(ctx, request)
	if errors.Is(err, s3.ErrExists) && stored.ETag == "" { // some servers count a delete marker as an object
		if err := s.client.ConfirmMissing(ctx, o.Key()); err != nil {
			return o, err
		}

		request.IfAbsent = false
		stored, err = s.client.Put(ctx, request)
	}
	if errors.Is(err, s3.ErrExists) && stored.Size == 0 && u.Size > 0 { // overwriting an empty object loses nothing
		return s.store(ctx, u, created, false)
	}
	if errors.Is(err, s3.ErrExists) {
		return s.adopt(ctx, o, stored)
	}

	o.Version, o.ETag = stored.VersionID, stored.ETag
	o.Mode, o.LockedUntil = request.Lock.Mode, request.Lock.Until

	return o, err
}

// adopt returns an object that the bucket has under the name of an upload, though the index lacks it. An
// earlier upload leaves such an object if the node crashes or gives up before the bucket's answer.
func (s *Store) adopt(ctx context.Context, wanted index.Object, found s3.Object) (index.Object, error) {
	o := wanted
	o.Version, o.ETag = found.VersionID, found.ETag

	created, sum, isBlob := index.ParseMetadata(found.Metadata)
	if isBlob && sum != wanted.Sum {
		o.Size, o.Sum = found.Size, sum
		o.Created, o.Arrived = created, found.Modified
	}

	// Anybody with write access can forge the checksum in the metadata, so the content is verified.
	err := s.fetchVerified(ctx, o)
	if errors.Is(err, errDamaged) {
		s.worker.Reject(o)
		return o, s.refuse("somebody else has stored an object as %s; move it away", o.Key())
	}
	if err != nil {
		return o, err
	}

	return s.ensureLock(ctx, o)
}

// ensureLock gives an adopted object the object lock of a new upload. If the bucket refuses, an existing lock
// with more than half of the period left is enough.
func (s *Store) ensureLock(ctx context.Context, o index.Object) (index.Object, error) {
	lock := s.newLock()
	if lock.Until.IsZero() {
		return o, nil
	}

	err := s.client.ExtendLock(ctx, o.Key(), s.versionID(o), lock)
	if err != nil && !s3.IsOutage(err) { // servers refuse a date that isn't later than the lock's current end
		present, readErr := s.client.GetLock(ctx, o.Key(), s.versionID(o))
		if readErr == nil && present.Until.After(lock.Until.Add(-s.opt.LockFor/2)) {
			lock, err = present, nil
		}
	}

	o.Mode, o.LockedUntil = lock.Mode, lock.Until

	return o, err
}

// publish makes an object the blob of its name. The blob that it replaces, or the lost one that it
// repairs, counts as deleted. existing are the objects that the name had before, and may include o.
func (s *Store) publish(o index.Object, existing []index.Object) error {
	// Another node may have been elected during the upload. It wouldn't know of this blob, so the blob must
	// not be acknowledged.
	if err := s.checkOwner(); err != nil {
		return err
	}
	// A new blob cancels the countdown to the namespace's purge, as it does on a disk.
	if err := s.reclaims.Cancel(o.Namespace); err != nil {
		return err
	}

	var change index.Change
	for _, old := range existing {
		switch {
		case cmp.Or(old.Version, nullVersion) == cmp.Or(o.Version, nullVersion): // revived or overwritten
			change.Remove = append(change.Remove, old)
		case !old.IsDeleted():
			old.Deleted, old.Discarded = s.now(), old.Lost != ""
			change.Put = append(change.Put, old)
		}
	}

	change.Put = append(change.Put, o)

	return s.index.Apply(change)
}
