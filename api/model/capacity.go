package model

import "bcm/fsm"

// Capacity is the space of a storage node, in bytes.
type Capacity struct {
	Total int64 `json:"total"`

	// Bytes used by blobs
	Used int64 `json:"used"`

	Free int64 `json:"free"`

	// Recent average decrease of free space per day
	Grows int64 `json:"grows,omitempty"`

	// Days until the disk is full at the current growth
	Full int64 `json:"full_in_days,omitempty"`

	// Damaged or missing blobs
	Lost int64 `json:"lost,omitempty"`

	// Total inodes; absent if the file system creates them as needed
	Files int64 `json:"files,omitempty"`

	// Free inodes
	FreeFiles int64 `json:"free_files,omitempty"`

	// Set for a bucket without a limit; total and free are then 0
	Unlimited bool `json:"unlimited,omitempty"`
}

// CapacityOf converts the capacity that a node has reported.
func CapacityOf(n *fsm.Node) Capacity {
	c := n.Capacity
	if c == fsm.PendingBucket {
		return Capacity{}
	}

	out := Capacity{
		Total:     c.Total,
		Used:      c.Used,
		Free:      c.Free,
		Grows:     c.DailyGrowth,
		Lost:      c.Lost,
		Files:     c.Files,
		FreeFiles: c.FreeFiles,
		Unlimited: n.Bucket.Owner && c.Total == 0,
	}
	if days, ok := c.FullIn(); ok {
		out.Full = max(1, days)
	}

	return out
}
