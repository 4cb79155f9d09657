package bucket

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
)

// commitLock returns the mutex of a namespace. Uploads hold it for reading; the start of a countdown and a
// purge hold it for writing.
func (s *Store) commitLock(ns string) *sync.RWMutex {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.commitLocks[ns] == nil {
		s.commitLocks[ns] = new(sync.RWMutex)
	}

	return s.commitLocks[ns]
}

// namespaceNames returns the sorted names of all namespaces that the store knows.
func (s *Store) namespaceNames() []string {
	names := slices.AppendSeq(s.reclaims.Namespaces(), maps.Keys(s.index.Namespaces()))

	s.mu.Lock()
	names = slices.AppendSeq(names, maps.Keys(s.commitLocks))
	s.mu.Unlock()

	slices.Sort(names)

	return slices.Compact(names)
}

// reserve reserves space for an upload and returns the function that releases it.
func (s *Store) reserve(o backend.Upload) (free func(), err error) {
	err = s.makeRoomOnDisk(o.Size)
	if err != nil && !o.IsForDeletion() {
		return nil, err
	}

	s.commitLock(o.Namespace) // adds a new namespace to namespaceNames, so that a refused upload is reported

	return s.reserved.Reserve(o, backend.Room{
		Used: func() int64 {
			t := s.index.Totals(o.Namespace)
			return t.Bytes + t.DeletedBytes
		},
		Check: func(reserved int64) error { return s.checkCapacity(o, reserved) },
	}, s.now())
}

// checkCapacity returns an error if the bucket has no room for an upload in addition to the reserved bytes.
func (s *Store) checkCapacity(o backend.Upload, reserved int64) error {
	if s.opt.Capacity == 0 {
		return nil
	}

	used, _ := s.totals()
	used += reserved
	if used+o.Size <= s.opt.Capacity {
		return o.CheckHeadroom(s.opt.Capacity, s.opt.Capacity-used)
	}

	return &backend.NoRoomError{
		Code: blob.CodeFull,
		Detail: fmt.Sprintf("the storage would use %d bytes of the bucket %s, and storage.bucket.capacity is %d",
			used+o.Size, s.opt.S3.Bucket, s.opt.Capacity),
	}
}

// makeRoomOnDisk clears the cache if the node's disk lacks room for an upload's temporary file. It returns an
// error if that isn't enough.
func (s *Store) makeRoomOnDisk(size int64) error {
	needed := s.reserved.Total() + size

	free, err := s.freeOnDisk()
	if err == nil && free < needed {
		s.cache.Clear()
		free, err = s.freeOnDisk()
	}
	if err != nil || free >= needed {
		return err
	}

	return &backend.NoRoomError{
		Code: blob.CodeFull,
		Detail: fmt.Sprintf("uploads to the bucket pass through the storage node's disk, which has %d free bytes; "+
			"%d must stay free and %d are needed", free+s.opt.KeepFree, s.opt.KeepFree, needed),
	}
}

// totals returns the bytes in the bucket and the number of lost blobs.
func (s *Store) totals() (used, lost int64) {
	for _, t := range s.index.Namespaces() {
		used += t.Bytes + t.DeletedBytes
		lost += t.Lost
	}

	return used, lost
}

// Stored implements [backend.Backend]. Deleted blobs count until their objects are removed.
func (s *Store) Stored(ns string) backend.NamespaceUsage {
	reserved := s.reserved.Of(ns) // first, so that a blob that is stored meanwhile isn't missed
	t := s.index.Totals(ns)

	return backend.NamespaceUsage{
		Namespace: ns,
		Blobs:     int(t.Blobs),
		Used:      t.Bytes + t.DeletedBytes,
		Deleted:   t.DeletedBytes,
		Lost:      int(t.Lost),
		Digest:    t.Digest,
		Reserved:  reserved,
	}
}

// Namespaces implements [backend.Store].
func (s *Store) Namespaces() (all []backend.NamespaceUsage) {
	for _, ns := range s.namespaceNames() {
		all = append(all, s.Stored(ns))
	}

	return all
}

// Capacity implements [backend.Store]. It omits the marks by which the cluster detects a disk that was rolled
// back, because an older or empty directory loses no blobs.
func (s *Store) Capacity() (fsm.Capacity, error) {
	used, lost := s.totals()
	total := cmp.Or(s.opt.Capacity, fsm.UnlimitedBucket)

	return fsm.Capacity{
		Total:       total,
		Used:        used,
		Free:        max(0, total-used-s.reserved.Total()),
		Lost:        lost,
		DailyGrowth: s.trend.GrowthPerDay(),
	}, nil
}

// Reports implements [backend.Purger]. Only the elected owner reports: if a second node reported the same
// data, the cluster would mistake it for old copies.
func (s *Store) Reports(wanted func(fsm.UsageReport) bool) (all []fsm.UsageReport) {
	election, elected := s.owner.Election()
	if !elected || election != *s.indexSynced.Load() {
		return nil
	}

	for _, ns := range s.namespaceNames() {
		if ns == fsm.StateNamespace {
			continue
		}
		if r := s.usageReport(ns); wanted(r) {
			all = append(all, r)
		}
	}

	return all
}

func (s *Store) usageReport(ns string) fsm.UsageReport {
	t := s.index.Totals(ns)
	r := fsm.UsageReport{
		Repository: ns,
		Blobs:      t.Blobs,
		Bytes:      t.Bytes,
		Deleted:    t.DeletedBytes,
		Lost:       t.Lost,
		Contents:   t.Digest,
		Refusal:    s.reserved.LastRefusal(ns),
		Countdown:  s.reclaims.Countdown(ns),
		Purged:     s.reclaims.Purged(ns, t.Blobs),
		Bucket:     fsm.BucketShare{BucketMonths: s.meter.Months(ns)},
	}

	if t.Deleted > 0 {
		locked, until := s.worker.LockedDeletedBytes(ns)
		r.Bucket.Locked, r.Bucket.LockedUntil = locked, table.At(until)
	}

	return r
}

// overhead is the account of the use that belongs to no repository.
const overhead = ""

func accountOf(ns string) string {
	if ns == fsm.StateNamespace {
		return overhead
	}

	return ns
}

// count is called by the client for every request.
func (s *Store) count(ns string, use fsm.BucketUse) { s.meter.Count(s.now(), accountOf(ns), use) }

// sampleUse tells the meter how many bytes are stored.
func (s *Store) sampleUse() {
	stored := map[string]int64{}
	for ns, t := range s.index.Namespaces() {
		stored[accountOf(ns)] += t.Bytes + t.DeletedBytes
	}

	s.meter.Sample(s.now(), stored)
}

func (s *Store) saveUse() error { return s.index.SetValue(useValue, &s.meter) }
