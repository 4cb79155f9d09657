package stats

import (
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/grid"
)

// StorageStats has the total size of all storages that can become full, in bytes.
type StorageStats struct {
	Used     int64 `json:"used"`
	Capacity int64 `json:"capacity"`
	Free     int64 `json:"free"`

	// Sites that have such storages
	Sites []SiteStorage `json:"sites"`

	// Buckets without a limit, which the other fields leave out; absent if there are none
	Unlimited *UnlimitedStorage `json:"unlimited,omitempty"`
}

// UnlimitedStorage counts the buckets that have no limit of their size.
type UnlimitedStorage struct {
	// Number of buckets
	Buckets int `json:"buckets"`

	// Bytes in all of them
	Used int64 `json:"used"`
}

// add counts the space of a node.
func (s *StorageStats) add(n *grid.Node) {
	c := model.CapacityOf(n)
	if !c.Unlimited {
		s.Used += c.Used
		s.Capacity += c.Total
		s.Free += c.Free

		return
	}

	if s.Unlimited == nil {
		s.Unlimited = &UnlimitedStorage{}
	}

	s.Unlimited.Buckets++
	s.Unlimited.Used += c.Used
}

// SiteStorage has the total size of the storages of a site in bytes.
type SiteStorage struct {
	Site     string `json:"site"`
	Used     int64  `json:"used"`
	Capacity int64  `json:"capacity"`
}

// storageBySite returns the total storage of each site that has reported any.
func storageBySite(v *fsm.View) []SiteStorage {
	sums := make(map[string]SiteStorage)
	for n := range v.Nodes.All() {
		if model.CapacityOf(n).Total == 0 {
			continue
		}

		s := sums[n.Site]
		sums[n.Site] = SiteStorage{
			Site:     n.Site,
			Used:     s.Used + n.Capacity.Used,
			Capacity: s.Capacity + n.Capacity.Total,
		}
	}

	out := make([]SiteStorage, 0, len(sums))
	for _, s := range sums {
		out = append(out, s)
	}

	slices.SortFunc(out, func(a, b SiteStorage) int { return strings.Compare(a.Site, b.Site) })
	return out
}
