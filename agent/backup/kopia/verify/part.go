package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/tree"
)

// partOutcome is the Data of a part's result.
type partOutcome struct {
	Version   int    `json:"version"`
	Intact    bool   `json:"intact"`
	Snapshots string `json:"snapshots"` // digest of the snapshots that the reader has checked
	ReadFiles int64  `json:"read_files"`
	ReadBytes int64  `json:"read_bytes"`
}

// RunPart reads the data of a part. It stops at the first damage and says so in the result, because
// the coordinator reads such a part again.
func RunPart(ctx context.Context, rep repo.DirectRepository, req Request, part backup.Part) (backup.PartResult, error) {
	var s partSpec
	if json.Unmarshal(part.Spec, &s) != nil || s.Version != formatVersion {
		return backup.PartResult{}, fmt.Errorf("part %d has an unknown format; upgrade this node", part.Number)
	}

	snapshots, err := loadSnapshots(ctx, rep, req.Options.Snapshots)
	if err != nil {
		return backup.PartResult{}, err
	}

	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	req.Options.Warn = func(backup.Warning) { stop(backup.ErrCorrupt) }
	v := newVerification(rep, req)
	snapshots = s.filter(snapshots)

	done, err := v.verifyRange(reading, s.paths(), snapshots)
	if err != nil && !errors.Is(err, backup.ErrCorrupt) {
		return backup.PartResult{}, err
	}

	data, err := json.Marshal(partOutcome{
		Version:   formatVersion,
		Intact:    err == nil,
		Snapshots: digest(snapshots),
		ReadFiles: v.readFiles.Load(),
		ReadBytes: v.readBytes.Load(),
	})

	return backup.PartResult{Files: done.files, Bytes: done.bytes, Data: data}, err
}

// size is an amount of files. A file counts once for each snapshot that has it, as in the progress.
type size struct{ files, bytes int64 }

// verifyRange reads the files of snapshots that are in a range.
func (v *verification) verifyRange(
	ctx context.Context, paths cut.Range, snapshots []*snapshot.Manifest,
) (size, error) {
	w := &rangeWalker{
		verification: v,
		paths:        paths,
		splitDirs:    map[splitDir]size{},
	}

	err := v.run(ctx, func(ctx context.Context) {
		for _, m := range snapshots {
			w.walkRange(ctx, rootPath(m), verifyItem{entry: tree.Root(m), path: string(m.ID) + ":/"})
		}
	})

	return w.done, err
}

// rangeWalker queues the files that are in a range.
type rangeWalker struct {
	*verification

	paths     cut.Range
	splitDirs map[splitDir]size // the directories walked already, with their size inside the range
	done      size
}

// splitDir is a version of a directory in which a range begins or ends. It is checked only in part,
// so it must not count as seen at another path.
type splitDir struct {
	id   object.ID
	path string
}

func (w *rangeWalker) walkRange(ctx context.Context, at string, item verifyItem) {
	switch {
	case item.entry.Type == snapshot.EntryTypeDirectory && w.paths.Splits(at):
		w.walkSplitDir(ctx, at, item)
	case w.paths.Has(at):
		files, _, bytes := item.entry.TreeSize()
		w.done = size{w.done.files + files, w.done.bytes + bytes}
		w.walk(ctx, item)
	}
}

func (w *rangeWalker) walkSplitDir(ctx context.Context, at string, dir verifyItem) {
	id := splitDir{dir.entry.ObjectID, at}
	if inRange, ok := w.splitDirs[id]; ok {
		w.done = size{w.done.files + inRange.files, w.done.bytes + inRange.bytes}
		w.meter.AddDone(inRange.files, inRange.bytes)
		return
	}

	first := ""
	if rest, beginsInside := strings.CutPrefix(w.paths.From, at+"/"); beginsInside {
		first, _, _ = strings.Cut(rest, "/")
		first = strings.ReplaceAll(first, escapedSlash, "/")
	}

	before := w.done
	for e, err := range tree.EntriesFrom(ctx, w.rep, dir.entry, first) {
		if err != nil {
			w.recordDamage(ctx, dir, err)
			break
		}

		child := cut.Join(at, pathOf(e.Name))
		if !w.paths.EndsAfter(child) {
			break
		}

		w.walkRange(ctx, child, verifyItem{entry: e, path: path.Join(dir.path, e.Name)})
	}

	w.splitDirs[id] = size{w.done.files - before.files, w.done.bytes - before.bytes}
}
