package verify

import (
	"hash/maphash"
	"slices"

	"github.com/kopia/kopia/repo/object"
)

// objectSet is a set of object IDs that needs about 10 bytes for each. It keeps 80 bits of a hash
// with random seeds. Among 100 million objects, two are mistaken for each other in fewer than one
// of 100 million verifications.
type objectSet struct {
	bucketSeed, hashSeed maphash.Seed
	buckets              map[uint16][]uint64 // sorted
}

func newObjectSet() *objectSet {
	return &objectSet{
		bucketSeed: maphash.MakeSeed(),
		hashSeed:   maphash.MakeSeed(),
		buckets:    map[uint16][]uint64{},
	}
}

// add adds an ID and reports whether it is new.
func (s *objectSet) add(id object.ID) bool {
	bucket, hash := uint16(maphash.Comparable(s.bucketSeed, id)), maphash.Comparable(s.hashSeed, id)

	at, found := slices.BinarySearch(s.buckets[bucket], hash)
	if !found {
		s.buckets[bucket] = slices.Insert(s.buckets[bucket], at, hash)
	}

	return !found
}
