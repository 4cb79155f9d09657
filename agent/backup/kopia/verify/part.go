package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
)

// partOutcome is the Data of a part's result.
type partOutcome struct {
	Version   int    `json:"version"`
	Intact    bool   `json:"intact"`
	Snapshots string `json:"snapshots"` // digest of those that the reader has covered
	ReadFiles int64  `json:"read_files"`
	ReadBytes int64  `json:"read_bytes"`
}

// RunPart reads the data of a part. It stops at the first damage and says so in the result, because
// the coordinator reads such a part again.
func RunPart(ctx context.Context, rep repo.DirectRepository, req Request, part backup.Part) (backup.PartResult, error) {
	var s span
	if json.Unmarshal(part.Spec, &s) != nil || s.Version != spanVersion {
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

	done, err := v.verifySpan(reading, s, snapshots)
	if err != nil && !errors.Is(err, backup.ErrCorrupt) {
		return backup.PartResult{}, err
	}

	data, err := json.Marshal(partOutcome{
		Version:   spanVersion,
		Intact:    err == nil,
		Snapshots: digest(snapshots),
		ReadFiles: v.readFiles.Load(),
		ReadBytes: v.readBytes.Load(),
	})

	return backup.PartResult{Files: done.files, Bytes: done.bytes, Data: data}, err
}

// size is an amount of files. A file counts once for each snapshot that has it, as in the progress.
type size struct{ files, bytes int64 }

// verifySpan reads the files of snapshots that are in a span.
func (v *verification) verifySpan(ctx context.Context, s span, snapshots []*snapshot.Manifest) (size, error) {
	w := &spanWalker{
		verification: v,
		span:         s,
		splitDirs:    map[splitDir]size{},
	}

	err := v.run(ctx, func(ctx context.Context) {
		for _, m := range snapshots {
			w.walkSpan(ctx, rootKey(m), verifyItem{entry: tree.Root(m), path: string(m.ID) + ":/"})
		}
	})

	return w.done, err
}

// spanWalker queues the files that are in a span.
type spanWalker struct {
	*verification

	span      span
	splitDirs map[splitDir]size // those walked already, with their share of the span
	done      size
}

// splitDir is a version of a directory in which a span begins or ends. It is checked only in part,
// so it must not count as seen at another path.
type splitDir struct {
	id   object.ID
	path string
}

func (w *spanWalker) walkSpan(ctx context.Context, k key, item verifyItem) {
	switch {
	case item.entry.Type == snapshot.EntryTypeDirectory && w.span.splits(k):
		w.walkSplitDir(ctx, k, item)
	case w.span.contains(k):
		files, _, bytes := item.entry.TreeSize()
		w.done = size{w.done.files + files, w.done.bytes + bytes}
		w.walk(ctx, item)
	}
}

func (w *spanWalker) walkSplitDir(ctx context.Context, k key, dir verifyItem) {
	id := splitDir{dir.entry.ObjectID, fmt.Sprintf("%q", k)}
	if share, ok := w.splitDirs[id]; ok {
		w.done = size{w.done.files + share.files, w.done.bytes + share.bytes}
		w.meter.AddDone(share.files, share.bytes)
		return
	}

	first := ""
	if k.isAbove(w.span.From) {
		first = w.span.From[len(k)]
	}

	before := w.done
	for e, err := range tree.EntriesFrom(ctx, w.rep, dir.entry, first) {
		if err != nil {
			w.recordDamage(ctx, dir, err)
			break
		}
		if k.isAbove(w.span.To) && e.Name > w.span.To[len(k)] {
			break
		}

		w.walkSpan(ctx, k.child(e.Name), verifyItem{entry: e, path: path.Join(dir.path, e.Name)})
	}

	w.splitDirs[id] = size{w.done.files - before.files, w.done.bytes - before.bytes}
}
