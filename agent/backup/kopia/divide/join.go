package divide

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// Join has the results of all parts, for the backup that joins them.
type Join struct {
	Files, Bytes      int64 // that the parts have counted as done
	NewBytes          int64
	Stored, Unchanged int64         // files
	Repaired          int64         // contents that the storage had lost
	Work              time.Duration // that the readers have spent, added up

	Summaries []source.PartSummary
	Warnings  []backup.Warning
	Notes     []string

	coordinator *Coordinator
	parts       []*storedPart
	joined      map[string]*source.JoinedFile
	reports     []*Report
	warned      map[backup.Warning]bool
	reader      *Reader // of the current pass
	searches    int     // how often FindMoved has searched
}

// Join returns the results of the parts. It leaves out parts whose snapshots are not in the list stored.
func (c *Coordinator) Join(stored []*snapshot.Manifest) *Join {
	j := &Join{
		Files:       c.totals.Files,
		Bytes:       c.totals.Bytes,
		NewBytes:    c.totals.NewBytes,
		coordinator: c,
		warned:      map[backup.Warning]bool{},
		joined:      map[string]*source.JoinedFile{},
	}

	byID := map[manifest.ID]*snapshot.Manifest{}
	for _, m := range stored {
		byID[m.ID] = m
	}

	differing := make([]exceptions, len(c.accepted))
	mounts := c.inspector.Mounts()
	c.inspector.InParallel(len(differing), func(i int) { differing[i] = c.differingMounts(c.accepted[i], mounts) })

	// A later part has more of its range than the one that it continues.
	for i, p := range slices.Backward(c.accepted) {
		if isStored(p, byID) {
			j.add(p, &storedPart{tree.Root(byID[p.report.Snapshot]), p.spec.Range, differing[i]})
		} else {
			c.noteFailure(p, "the storage has lost its data")
		}
	}

	for at, f := range c.files {
		isReread := slices.ContainsFunc(j.parts, func(p *storedPart) bool { return p.exceptions.isReread(at) })
		if len(f.parts) > 0 && !isReread {
			j.joined[at] = f.joined(func(id manifest.ID) bool { return byID[id] != nil })
		}
	}

	for _, p := range c.parts {
		if p.ended && p.report != nil {
			j.Work += p.report.Took
			j.Repaired += p.report.Repaired
		}
	}

	j.Warnings = append(j.Warnings, c.lostMounts(mounts)...)
	j.Notes = append(j.Notes, c.notes...)
	if more := c.failures - maxFailureNotes; more > 0 {
		j.Notes = append(j.Notes, fmt.Sprintf("%d more parts were left to the backup's own node", more))
	}

	return j
}

// lostMounts returns a warning for each file system that the coordinator has lost while the parts were
// read. The join finds only the empty mount point. now has the coordinator's current mount points.
func (c *Coordinator) lostMounts(now []string) (warnings []backup.Warning) {
	for _, at := range c.mounts {
		if c.OneFileSystem || slices.Contains(now, at) || c.inspector.LeftOut(at, true) {
			continue
		}

		// Opening the folder brings back a mount that has only expired.
		if c.inspector.CanOpen(at) && !slices.Contains(c.inspector.Mounts(), at) {
			warnings = append(warnings, backup.Warning{
				Path:    at,
				Reason:  "its file system was unmounted during the backup",
				Missing: true,
			})
		}
	}

	return warnings
}

// isStored reports whether the snapshots of a part and of its bases exist.
func isStored(p *part, byID map[manifest.ID]*snapshot.Manifest) bool {
	for ; p != nil; p = p.base {
		if byID[p.report.Snapshot] == nil {
			return false
		}
	}

	return true
}

// differingMounts returns the mount points in the range of a part where the reader may have seen other
// files than the coordinator. own are the coordinator's mount points.
func (c *Coordinator) differingMounts(p *part, own []string) (d exceptions) {
	points := slices.Clone(own)
	for from := p; from != nil; from = from.base {
		points = append(points, from.report.MountPoints...)
		for _, m := range from.report.Mounts {
			points = append(points, m.Path)
		}
	}

	for _, at := range mountsIn(p.spec.Range, points) {
		if !c.seesSameMount(p, at) {
			d.addReread(at)
		}
	}

	return d
}

// add adds a part's counts and warnings to the join, without the warnings in mounts that are read again.
func (j *Join) add(p *part, stored *storedPart) {
	r := p.report
	j.parts, j.reports = append(j.parts, stored), append(j.reports, r)
	j.Stored += r.Stored
	j.Unchanged += r.Unchanged
	j.Summaries = append(j.Summaries, r.Summary.Without(stored.exceptions.isReread))

	for _, w := range r.Warnings {
		if !stored.exceptions.isReread(w.Path) && !j.warned[w] { // several parts open the same folders
			j.warned[w] = true
			j.Warnings = append(j.Warnings, w)
		}
	}

	for _, at := range slices.Sorted(maps.Keys(stored.exceptions.reread)) {
		entered := slices.ContainsFunc(r.Mounts, func(m source.EntryState) bool { return m.Path == at })
		differs := entered || (!slices.Contains(r.MountPoints, at) && !j.coordinator.inspector.LeftOut(at, true))
		note := at + ": read by the backup's own node, because a reader does not have the same mount there"

		if differs && !slices.Contains(j.Notes, note) && len(j.Notes) < maxFailureNotes {
			j.Notes = append(j.Notes, note)
		}
	}
}

// UsesSnapshot reports whether the join takes its entries from a snapshot.
func (j *Join) UsesSnapshot(id manifest.ID) bool {
	return slices.ContainsFunc(j.reports, func(r *Report) bool { return r.Snapshot == id })
}

// HasWarning reports whether a warning is among those of the parts.
func (j *Join) HasWarning(w backup.Warning) bool { return j.warned[w] }

// Begin starts a pass of the join over the source. The result tells the pass which entries the parts have
// finished.
func (j *Join) Begin() source.DividedBackup {
	c := j.coordinator
	j.reader = &Reader{
		inspector: c.inspector,
		spec:      &c.spec,
		finished:  newFinishedSet(c.Repo, j.parts),
		joined:    j.joined,
	}

	return j.reader
}
