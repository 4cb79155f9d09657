package bucket

import (
	"context"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// Delete implements [backend.Backend]. It notes the deletion in the index; the object is removed from the
// bucket later, when its object lock and KeepDeleted allow it. Deleting a lost blob accepts its loss.
func (s *Store) Delete(ns, name string, anyAge bool) error {
	if err := backend.CheckNames(ns, name); err != nil {
		return err
	}
	if err := s.waitOwner(); err != nil {
		return err
	}

	ctx, cancel := s.callContext(ns)
	defer cancel()

	unlock, err := s.index.Lock(ctx, ns, name)
	if err != nil {
		return s.classify(err)
	}
	defer unlock()

	o, found, err := s.index.Current(ns, name)
	switch age := s.now().Sub(o.ExistsSince()); {
	case err != nil:
		return err
	case !found:
		return missingError(name)
	case o.IsUndescribed():
		return s.refuse("%s is not deleted: %s", o.Key(), o.Lost)
	case o.InUse() && !anyAge && age < s.opt.MinAge:
		return backend.TooYoung(name, age, s.opt.MinAge)
	case anyAge && blob.IsSessionMarker(name) && s.removeAtOnce(ctx, o):
		return s.index.Remove(o)
	}

	o.Deleted, o.Discarded = s.now(), anyAge || o.Lost != ""

	return s.index.Put(o)
}

// removeAtOnce makes one attempt to remove a session marker from the bucket, and reports whether it succeeded.
// Otherwise programs that read the bucket directly would see the marker of a finished session.
func (s *Store) removeAtOnce(ctx context.Context, o index.Object) bool {
	if s.versionID(o) != "" && !s.client.Capabilities().DeleteVersions {
		return false
	}

	once := s3.WithPatience(ctx, s3.Patience{RetryFor: s3.NoRetry, Stall: s.opt.Patience / 10})

	return s.client.Delete(once, o.Key(), s.versionID(o)) == nil
}
