package placement

import (
	"cmp"
	"math"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Load is what some copies ask of their storage.
type Load struct {
	Bytes   float64
	Traffic float64 // bytes received and sent in a day
}

func (l Load) plus(more Load) Load  { return Load{l.Bytes + more.Bytes, l.Traffic + more.Traffic} }
func (l Load) times(f float64) Load { return Load{l.Bytes * f, l.Traffic * f} }

// forCopy returns the load of one of the copies of a volume. The primary also sends each byte to the others.
func (l Load) forCopy(position, copies int) Load {
	if position == 0 {
		l.Traffic *= float64(copies)
	}
	return l
}

// loads knows the loads of all volumes.
type loads struct {
	v       *fsm.View
	known   map[string]Load // by volume; not for those that wait for their first backup
	typical Load            // stands in for the others
}

func newLoads(v *fsm.View, now table.Time) *loads {
	l := &loads{v: v, known: map[string]Load{}}
	daily, stored := dailyTraffic(v, now)
	for r := range v.Repositories.All() {
		if r.Parent != "" || !r.HasData || v.Backups.Count("written", r.ID) > 0 && !v.HasBackups(r.ID) {
			continue
		}

		for _, volume := range fsm.AllVolumes(v.Tables, r) {
			var load Load
			if len(r.Volumes) == 0 {
				load.Bytes = stored[r.ID] // the reports of the storages lag behind
			}
			for _, storage := range volume.Storages {
				load.Bytes = max(load.Bytes, float64(v.UsageOf(volume.ID, storage).Bytes))
			}
			if r.IsOpen(volume.ID) {
				load.Traffic = cmp.Or(daily[r.ID]/float64(max(len(r.Stripes), 1)), load.Bytes*assumedChange)
			}
			if load.Bytes > 0 {
				l.known[volume.ID], l.typical = load, l.typical.plus(load)
			}
		}
	}

	l.typical = l.typical.plus(Load{1, assumedChange}).times(1 / float64(max(len(l.known), 1)))
	return l
}

func (l *loads) of(volume string) Load { return cmp.Or(l.known[volume], l.typical) }

// destinations returns the storages of a volume after some of its moves.
func destinations(volume *fsm.Repository, moves []fsm.Move) []string {
	storages := slices.Clone(volume.Storages)
	for _, move := range moves {
		from, to := slices.Index(storages, move.From), slices.Index(storages, move.To)
		switch {
		case from >= 0 && to >= 0:
			storages[min(from, to)] = move.To
			storages = slices.Delete(storages, max(from, to), max(from, to)+1)
		case from >= 0:
			storages[from] = move.To
		}
	}

	return storages
}

// scale compares the loads of some storages. An even share of the data grows with the size of a storage. The
// traffic is shared equally, since the grid doesn't know the speed of the connections.
type scale struct {
	even     Load    // for a storage of the mean size
	meanSize float64 // of the disks
}

// sizeOf returns the bytes that a storage can hold, 0 if that is unknown.
func sizeOf(n *fsm.Node) float64 { return float64(max(n.Capacity.Used+n.Capacity.Free, 0)) }

func newScale(storages []*fsm.Node, total Load) scale {
	var sum, known float64
	for _, n := range storages {
		if size := sizeOf(n); size > 0 {
			sum, known = sum+size, known+1
		}
	}

	even := total.times(1 / float64(max(len(storages), 1)))
	return scale{
		even:     Load{cmp.Or(even.Bytes, 1), cmp.Or(even.Traffic, 1)},
		meanSize: cmp.Or(sum/max(known, 1), math.MaxInt64),
	}
}

// shares returns a load on a storage as multiples of its even share.
func (s scale) shares(n *fsm.Node, l Load) Load {
	return Load{l.Bytes / s.even.Bytes * s.meanSize / cmp.Or(sizeOf(n), s.meanSize), l.Traffic / s.even.Traffic}
}

// cost grows with the square of a load, so the sum for all storages is least when they are even. Space counts
// the more, the less is left.
func (s scale) cost(n *fsm.Node, l Load) float64 {
	size, traffic := cmp.Or(sizeOf(n), s.meanSize), l.Traffic/s.even.Traffic
	data := l.Bytes / s.even.Bytes
	return traffic*traffic + data*data*s.meanSize/max(size-l.Bytes, size/10)
}
