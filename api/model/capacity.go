package model

import "bcm/fsm"

// Capacity is the disk space of a storage node, in bytes.
type Capacity struct {
	Total int64 `json:"total"`
	Used  int64 `json:"used" doc:"Bytes used by blobs"`
	Free  int64 `json:"free"`
	Grows int64 `json:"grows,omitempty" doc:"Recent average decrease of free space per day"`
	Full  int64 `json:"full_in_days,omitempty" doc:"Days until the disk is full at the current growth"`
	Lost  int64 `json:"lost,omitempty" doc:"Damaged or missing blobs"`

	Files     int64 `json:"files,omitempty" doc:"Total inodes; absent if the file system creates them as needed"`
	FreeFiles int64 `json:"free_files,omitempty" doc:"Free inodes"`
}

// CapacityOf converts the capacity that a node has reported.
func CapacityOf(c fsm.Capacity) Capacity {
	out := Capacity{
		Total:     c.Total,
		Used:      c.Used,
		Free:      c.Free,
		Grows:     c.Grows,
		Lost:      c.Lost,
		Files:     c.Files,
		FreeFiles: c.FreeFiles,
	}
	if days, ok := c.FullIn(); ok {
		out.Full = max(1, days)
	}

	return out
}
