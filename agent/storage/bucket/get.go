package bucket

import (
	"fmt"
	"strings"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
)

// isCached reports whether a blob belongs in the cache. These hold the keys, indexes and directories
// of a repository: they are small, and every backup manager reads them.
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
		return nil, s.explain(err)
	}

	for _, o := range all {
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

// verified returns an object with a checksum that can be trusted. This costs one request for an
// object that is known only from a copy of the index.
func (s *Store) verified(o index.Object) (index.Object, error) {
	if !o.Unverified {
		return o, nil
	}

	ctx, cancel := s.callContext(o.Namespace)
	defer cancel()

	o, err := s.worker.Verify(ctx, o)

	return o, s.explain(err)
}

// List implements [backend.Backend]. It sends no request.
func (s *Store) List(ns, prefix string, asOf time.Time) (all []blob.Info, err error) {
	if err := blob.CheckNamespace(ns); err != nil {
		return nil, err
	}
	if err := s.waitReadable(); err != nil {
		return nil, err
	}
	if strings.ContainsRune(prefix, 0) { // separates the name from the version in the index
		return nil, nil
	}

	for o, err := range s.index.All(ns, prefix) {
		if err != nil {
			return nil, s.explain(err)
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
