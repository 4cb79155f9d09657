package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
)

// report is what a reader has done in a part, and what it has left to the coordinator.
type report struct {
	Stats                backup.RestoreStats
	Corrupt, Omitted     int64
	KeptFiles, KeptBytes int64 // without links
	Omissions            map[string]target.Omission
	UnknownOwners        []string
	TakenOver            bool // see [target.Claim]

	Entries []postponed // not restored
	Dirs    []postponed // restored, but without their attributes
	Extra   []string    // paths that an exact restore has yet to remove
}

// postponed is an entry or a directory that a reader leaves to the coordinator: an encoded [job] or [pendingDir].
type postponed struct {
	Entry      []byte // JSON, as in a directory of a snapshot
	Path       string
	FilterPath string
	InNewDir   bool
	Dir        target.Dir
}

func encodeJobs(all []pendingDir) ([]postponed, error) {
	encoded := make([]postponed, len(all))
	for i, j := range all {
		entry, err := json.Marshal(j.entry)
		if err != nil {
			return nil, err
		}

		encoded[i] = postponed{
			Entry:      entry,
			Path:       j.rel,
			FilterPath: j.filterPath,
			InNewDir:   j.inNewDir,
			Dir:        j.dir,
		}
	}

	return encoded, nil
}

func (p postponed) job(out *target.Target) (job, error) {
	j := job{
		entry:    &tree.Entry{},
		dest:     out,
		rel:      p.Path,
		inNewDir: p.InNewDir,
	}
	if err := json.Unmarshal(p.Entry, j.entry); err != nil {
		return j, fmt.Errorf("read the report of a part: %w", err)
	}

	return j, nil
}

// report returns the report of a reader that has finished.
func (r *restorer) report() (rep report, err error) {
	rep = report{
		Stats:         r.stats(),
		Corrupt:       r.corrupt.Load(),
		Omitted:       r.omitted.Load(),
		KeptFiles:     r.keptFiles.Load(),
		KeptBytes:     r.keptBytes.Load(),
		Omissions:     r.omissions.All(),
		UnknownOwners: r.owners.Unknown(),
	}

	for _, j := range r.handover.extra {
		rep.Extra = append(rep.Extra, j.rel)
	}

	if rep.Entries, err = encodeJobs(r.handover.entries); err != nil {
		return rep, err
	}

	rep.Dirs, err = encodeJobs(r.handover.dirs)
	return rep, err
}

// progress returns how much a part adds to the progress of its run.
func (rep report) progress() (files, bytes int64) {
	s := rep.Stats
	return s.Files + rep.KeptFiles + rep.Omitted, s.Bytes + rep.KeptBytes
}

// addCounts adds the counts, changes and problems of a part to those of the restore.
func (r *restorer) addCounts(rep report) {
	s := rep.Stats
	r.files.Add(s.Files)
	r.dirs.Add(s.Dirs)
	r.links.Add(s.Links)
	r.bytes.Add(s.Bytes)
	r.skipped.Add(s.Skipped)
	r.unchanged.Add(s.Unchanged)
	r.failed.Add(s.Failed)
	r.corrupt.Add(rep.Corrupt)
	r.omitted.Add(rep.Omitted)

	r.meter.AddDone(rep.progress())
	r.changes.Merge(s.Changes)
	r.omissions.Merge(rep.Omissions)
	r.owners.AddUnknown(rep.UnknownOwners)

	r.unlistedProblems += s.ProblemCount - int64(len(s.Problems))
	for _, problem := range s.Problems {
		r.meter.CountError()
		r.problems.AddWarning(problem)
	}
}

// walkPostponed queues the entries and directories that a reader has left to the coordinator.
func (r *restorer) walkPostponed(ctx context.Context, out *target.Target, rep report) error {
	defer r.walking.Wait()

	for _, rel := range rep.Extra {
		r.addExtraFile(job{dest: out, rel: rel})
	}

	slices.SortFunc(rep.Dirs, func(a, b postponed) int { return strings.Compare(a.Path, b.Path) }) // parents first
	for _, p := range rep.Dirs {
		j, err := p.job(out)
		if err != nil {
			return err
		}
		r.addPendingDir(pendingDir{j, p.Dir})
	}

	for _, p := range rep.Entries {
		j, err := p.job(out)
		if err == nil {
			err = r.walkEntry(ctx, &tree.Selection{Entry: j.entry, Filter: r.excludes.filter(), Path: p.FilterPath}, j)
		}

		if err != nil {
			return err
		}
	}

	return nil
}
