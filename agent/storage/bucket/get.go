package bucket

import (
	"fmt"
	"strings"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
)

// isCached reports whether a blob belongs in the cache. Blobs with these prefixes hold the key file, indexes
// and directories of a repository. They are small, and every backup manager reads them.
func isCached(name string) bool {
	return strings.ContainsRune("qxnm", rune(name[0])) || strings.HasPrefix(name, "kopia.")
}

func missingError(name string) error { return fmt.Errorf("%w: %s", blob.ErrMissing, name) }

// GetAsOf implements [backend.Backend]. The reader sends its first request when it is read.
func (s *Store) GetAsOf(ns, name string, asOf time.Time) (*backend.Reader, error) {
	if err := backend.CheckNames(ns, name); err != nil {
		return nil, err
	}
	if err := s.waitReadable(); err != nil {
		return nil, err
	}

	all, err := s.index.Get(ns, name)
	if err != nil {
		return nil, s.classify(err)
	}

	for _, o := range all {
		if o, err = s.recovered(o); err != nil {
			return nil, err
		}
		if err := s.checkDescribed(o, asOf); err != nil {
			return nil, err
		}
		if _, exists := o.AsOf(asOf); !exists {
			continue
		}
		if o, err = s.verified(o); err != nil {
			return nil, err
		}

		if info, exists := o.AsOf(asOf); exists {
			return &backend.Reader{ReadSeekCloser: newReader(s, o), Info: info}, nil
		}
	}

	return nil, missingError(name)
}

// recovered asks the bucket again for a lost blob, and returns the updated object. It returns other objects
// unchanged.
func (s *Store) recovered(o index.Object) (index.Object, error) {
	if o.Lost == "" {
		return o, nil
	}

	ctx, cancel := s.callContext(o.Namespace)
	defer cancel()

	o, err := s.worker.Recover(ctx, o)

	return o, s.classify(err)
}

// checkDescribed returns an error if the bucket has refused to return an object's metadata, so that it is
// unknown whether the object is a blob. Reads as of a time before its arrival still work, because anybody with
// write access can add such an object.
func (s *Store) checkDescribed(o index.Object, asOf time.Time) error {
	isRefused := o.IsUndescribed() && o.Lost == index.Refused
	arrivedLater := !asOf.IsZero() && asOf.Before(o.Arrived)
	if !isRefused || arrivedLater {
		return nil
	}

	return s.tryAgain("%s: %s; check the rights of the keys and the provider's limits", o.Key(), o.Lost)
}

// confirm makes sure that the index can answer a listing. Backups and copies take the listings of all
// blobs and of the packs as proof that these are in the bucket.
func (s *Store) confirm(ns, prefix string, asOf time.Time) error {
	proof := asOf.IsZero() && (prefix == "" || prefix == "p")
	err := s.compareInTime(ns, proof)
	if err != nil || s.index.Totals(ns).Refused <= 0 {
		return s.classify(err)
	}

	// One refused object fails the listing of the whole namespace, so that no prune acts on an incomplete
	// list.
	for o, err := range s.index.Lost(ns) {
		if err == nil {
			err = s.checkDescribed(o, asOf)
		}
		if err != nil {
			return s.classify(err)
		}
	}

	return nil
}

// verified returns an object with a checksum that can be trusted. This costs one request for an
// object that is known only from an index snapshot.
func (s *Store) verified(o index.Object) (index.Object, error) {
	if !o.Unverified {
		return o, nil
	}

	ctx, cancel := s.callContext(o.Namespace)
	defer cancel()

	o, err := s.worker.Verify(ctx, o)

	return o, s.classify(err)
}

// List implements [backend.Backend]. It answers from the index, after [Store.confirm] has checked the index.
func (s *Store) List(ns, prefix string, asOf time.Time) (all []blob.Info, err error) {
	if err := blob.CheckNamespace(ns); err != nil {
		return nil, err
	}
	if err := s.waitReadable(); err != nil {
		return nil, err
	}
	if strings.ContainsRune(prefix, 0) { // no name has a NUL; in the index, it precedes the version
		return nil, nil
	}
	if err := s.confirm(ns, prefix, asOf); err != nil {
		return nil, err
	}

	for o, err := range s.index.All(ns, prefix) {
		if err != nil {
			return nil, s.classify(err)
		}

		info, exists := o.AsOf(asOf)
		listed := len(all) > 0 && all[len(all)-1].Name == o.Name
		if exists && !listed {
			info.Sum = [32]byte{}
			all = append(all, info)
		}
	}

	return all, nil
}

// Lost implements [backend.Backend].
func (s *Store) Lost(ns string) (names []string) {
	if blob.CheckNamespace(ns) != nil {
		return nil
	}

	for o, err := range s.index.Lost(ns) {
		if err != nil {
			s.log.Error("could not read the lost blobs from the index", "namespace", ns, "error", err)
			break
		}

		names = append(names, o.Name)
	}

	return names
}
