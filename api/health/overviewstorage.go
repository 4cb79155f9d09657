package health

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/fsm"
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

// SiteStorage has the total size of the storages of a site in bytes.
type SiteStorage struct {
	Site     string `json:"site"`
	Used     int64  `json:"used"`
	Capacity int64  `json:"capacity"`

	// Free space; less than capacity minus used if the disks have other data
	Free int64 `json:"free"`
}

// storageStats adds up the space of all storages. A file system that several share counts once.
func storageStats(nodes iter.Seq[*fsm.Node]) StorageStats {
	out := StorageStats{Sites: []SiteStorage{}}
	counted := make(map[uint64]bool)
	for n := range nodes {
		c := model.CapacityOf(n)
		if c.Unlimited {
			out.Unlimited = cmp.Or(out.Unlimited, &UnlimitedStorage{})
			out.Unlimited.Buckets++
			out.Unlimited.Used += c.Used
		}
		if c.Total == 0 || n.IsRemovable() {
			continue
		}

		if counted[n.Capacity.DiskID] {
			c.Total, c.Free = 0, 0
		}
		counted[n.Capacity.DiskID] = n.Capacity.DiskID != 0

		i := slices.IndexFunc(out.Sites, func(s SiteStorage) bool { return s.Site == n.Site })
		if i < 0 {
			i, out.Sites = len(out.Sites), append(out.Sites, SiteStorage{Site: n.Site})
		}

		out.Sites[i].Used += c.Used
		out.Sites[i].Capacity += c.Total
		out.Sites[i].Free += c.Free
		out.Used += c.Used
		out.Capacity += c.Total
		out.Free += c.Free
	}

	slices.SortFunc(out.Sites, func(a, b SiteStorage) int { return strings.Compare(a.Site, b.Site) })
	return out
}
