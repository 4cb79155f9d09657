package fsm

import "bcm/fsm/table"

// ReservedInodes is the number of inodes that blobs may not use. The storage itself and other programs need some.
const ReservedInodes = 64

// Capacity of a storage node, in bytes.
type Capacity struct {
	Total       int64 `cbor:"total,omitempty"`
	Used        int64 `cbor:"used,omitempty"` // by blobs
	Free        int64 `cbor:"free,omitempty"`
	DailyGrowth int64 `cbor:"grows,omitempty"` // recent growth per day
	Lost        int64 `cbor:"lost,omitempty"`  // blobs that are damaged or missing

	Files     int64 `cbor:"files,omitempty" since:"2"`      // inodes; 0 when the file system creates them as needed
	FreeFiles int64 `cbor:"free_files,omitempty" since:"2"` // inodes

	// DiskID is the same for storages that share a file system; 0 if it is not known.
	DiskID uint64 `cbor:"disk,omitempty" since:"9"`

	// Timestamps of the stored data, by the storage's clock. Each is on disk before it is
	// reported. They show when a storage was rolled back to an older image.
	Found table.Time `cbor:"found,omitempty" since:"2"` // newest on disk when the process started
	Began table.Time `cbor:"began,omitempty" since:"2"` // written when the process started
	Mark  table.Time `cbor:"mark,omitempty" since:"2"`  // newest
}

// InodesLeft returns the share of inodes that is free, 1 when they are created as needed.
func (c Capacity) InodesLeft() float64 {
	if c.Files == 0 {
		return 1
	}
	return float64(c.FreeFiles) / float64(c.Files)
}

// FullIn returns in how many days the storage is full at its recent growth; ok is false
// when it is not filling up.
func (c Capacity) FullIn() (days int64, ok bool) {
	if c.DailyGrowth <= 0 {
		return 0, false
	}
	return c.Free / c.DailyGrowth, true
}

// OlderThan reports whether a storage has started with a directory that is older than its
// last report. It was rolled back to an older image, or lost.
func (c Capacity) OlderThan(reported Capacity) bool {
	return c.Began != 0 && c.Began != reported.Began && c.Found < reported.Mark
}
