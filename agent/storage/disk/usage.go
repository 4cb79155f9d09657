package disk

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Usage is the space used and available in a store, in bytes.
type Usage struct {
	Capacity     int64 // size of the disk
	Free         int64 // available for new blobs, without the reserve
	Used         int64 // by blobs, including deleted ones that are still kept
	Damaged      int   // files that aren't complete blobs
	Lost         int   // blobs that should exist but can't be served
	GrowthPerDay int64 // recent decrease of Free per day
	Namespaces   []backend.NamespaceUsage
}

// Usage returns the store's usage, with the namespaces sorted by name.
func (s *Store) Usage() (Usage, error) {
	capacity, avail, err := s.diskSpace()
	if err != nil {
		return Usage{}, err
	}

	s.mu.RLock()
	defer s.mu.RUnlock()

	u := Usage{
		Capacity:     capacity,
		Free:         max(0, avail-s.reserved.Total()-s.keepFree(capacity)),
		GrowthPerDay: s.trend.GrowthPerDay(),
	}

	u.Namespaces = s.namespacesLocked()
	for _, n := range u.Namespaces {
		u.Used += n.Used
		u.Lost += n.Lost
		u.Damaged += s.namespaces[n.Namespace].damagedFiles
	}

	return u, nil
}

// Namespaces implements [backend.Store].
func (s *Store) Namespaces() []backend.NamespaceUsage {
	s.mu.RLock()
	defer s.mu.RUnlock()

	return s.namespacesLocked()
}

func (s *Store) namespacesLocked() (all []backend.NamespaceUsage) {
	for name, sp := range s.namespaces {
		all = append(all, s.usageOf(name, sp))
	}

	slices.SortFunc(all, func(a, b backend.NamespaceUsage) int { return cmp.Compare(a.Namespace, b.Namespace) })

	return all
}

// Capacity implements [backend.Store].
func (s *Store) Capacity() (fsm.Capacity, error) {
	u, errUsage := s.Usage() // the marks are reported in any case, or the cluster would forget them
	inodes, errInodes := s.Inodes()
	mark, errMark := s.Mark()

	return fsm.Capacity{
		Total:       u.Capacity,
		Used:        u.Used,
		Free:        u.Free,
		Lost:        int64(u.Lost),
		DailyGrowth: u.GrowthPerDay,
		Files:       inodes.Total,
		FreeFiles:   inodes.Free,
		Found:       table.At(mark.BeforeOpen),
		Began:       table.At(mark.AtOpen),
		Mark:        table.At(mark.Latest),
	}, errors.Join(errUsage, errInodes, errMark)
}

// Stored implements [backend.Backend].
func (s *Store) Stored(ns string) backend.NamespaceUsage {
	s.mu.RLock()
	defer s.mu.RUnlock()

	sp := s.namespaces[ns]
	if sp == nil {
		return backend.NamespaceUsage{Namespace: ns}
	}

	return s.usageOf(ns, sp)
}

func (s *Store) usageOf(ns string, sp *namespace) backend.NamespaceUsage {
	return backend.NamespaceUsage{
		Namespace: ns,
		Blobs:     len(sp.blobs),
		Used:      sp.used + sp.deletedBytes,
		Deleted:   sp.deletedBytes,
		Lost:      len(sp.lost),
		Digest:    sp.digest,
		Reserved:  s.reserved.Of(ns),
	}
}

// Reports returns the usage reports of the repositories that wanted selects. wanted must not call
// the store.
func (s *Store) Reports(wanted func(fsm.UsageReport) bool) (all []fsm.UsageReport) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for ns, sp := range s.namespaces {
		r := fsm.UsageReport{
			Repository:   ns,
			Blobs:        int64(len(sp.blobs)),
			Bytes:        sp.used,
			Deleted:      sp.deletedBytes,
			Lost:         int64(len(sp.lost)),
			Contents:     sp.digest,
			DeletedUntil: s.deletedUntil(sp),
			Refusal:      s.reserved.LastRefusal(ns),
			Countdown:    s.reclaims.Countdown(ns),
			Purged:       s.reclaims.Purged(ns, int64(len(sp.blobs))),
		}
		if ns != fsm.StateNamespace && wanted(r) {
			all = append(all, r)
		}
	}

	return all
}

// Lost returns the sorted names of a namespace's lost blobs.
func (s *Store) Lost(ns string) []string {
	s.mu.RLock()
	defer s.mu.RUnlock()

	var names []string
	if sp := s.namespaces[ns]; sp != nil {
		for name := range sp.lost {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// diskSpace returns the size of the disk and the bytes that can still be written. As in the percentage of df,
// reserved blocks count neither as used nor as free.
func (s *Store) diskSpace() (capacity, avail int64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(s.dir, &st); err != nil {
		return 0, 0, fmt.Errorf("storage: %w", err)
	}
	return int64(st.Blocks-st.Bfree+st.Bavail) * st.Bsize, int64(st.Bavail) * st.Bsize, nil
}

// List returns the blobs whose names begin with prefix, sorted by name. If asOf isn't zero, it
// returns those that existed at that time, including blobs deleted since as long as they are
// kept. An unknown namespace is empty. Blobs whose files are gone become lost.
func (s *Store) List(ns, prefix string, asOf time.Time) ([]blob.Info, error) {
	all, err := s.ListUnsorted(ns, prefix, asOf)
	blob.SortByName(all)

	return all, err
}

// ListUnsorted implements [backend.UnsortedLister].
func (s *Store) ListUnsorted(ns, prefix string, asOf time.Time) ([]blob.Info, error) {
	if err := blob.CheckNamespace(ns); err != nil {
		return nil, err
	}

	if strings.HasPrefix(blob.KeyName, prefix) {
		if err := s.verify(ns, blob.KeyName); err != nil {
			return nil, err
		}
	}
	if err := s.checkFiles(ns, prefix, prefix == "" && asOf.IsZero()); err != nil {
		return nil, err
	}

	return s.list(ns, prefix, asOf), nil
}

// list is like ListUnsorted, but trusts what the store holds in memory.
func (s *Store) list(ns, prefix string, asOf time.Time) (all []blob.Info) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if sp := s.namespaces[ns]; sp != nil {
		if prefix == "" {
			all = slices.Grow(all, len(sp.blobs))
		}

		for name, e := range sp.blobs {
			if strings.HasPrefix(name, prefix) && (asOf.IsZero() || e.created <= asOf.UnixNano()) {
				all = append(all, e.info(name))
			}
		}

		if !asOf.IsZero() {
			all = sp.listDeleted(all, prefix, asOf.UnixNano())
		}
	}

	return all
}
