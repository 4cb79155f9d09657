package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

const (
	// partsPerReader is low, because each part must read the directories in which its range begins and ends,
	// in all snapshots.
	partsPerReader = 4
	maxParts       = fsm.MaxParts / 4
)

// plannedPart is a part as the coordinator knows it.
type plannedPart struct {
	spec partSpec
	name string
	size cut.Size // in the newest snapshots
}

// plan returns the parts of a verification, the largest first, or none if it isn't divided. It
// explains its decision.
func plan(
	ctx context.Context, rep repo.Repository, o backup.VerifyOptions, snapshots []*snapshot.Manifest,
) (parts []plannedPart) {
	d := o.Division
	if d == nil {
		return nil
	}

	newest := map[string]*snapshot.Manifest{} // of each task, by the path of its root
	for _, m := range slices.SortedFunc(slices.Values(snapshots), byStartTime) {
		newest[rootPath(m)] = m
	}

	root := treeOfTasks(ctx, rep, newest)
	switch {
	case o.Percent == 0:
		d.Explain("The verification reads no file data, so other nodes can't help.")
		return nil
	case d.Auto && float64(root.Cost)*o.Percent/100 < cut.MinAutoCost:
		d.Explain("The verification reads too little data to gain from more readers.")
		return nil
	}

	// After an unreadable directory, the last piece has all the rest. The verification reports the damage.
	equalSizes := slices.Repeat([]int64{1}, min(d.Readers*partsPerReader, maxParts))
	pieces, _ := cut.Divide(root, cut.Range{}, root.Cost, equalSizes)
	if len(pieces) < 2 {
		d.Explain("The backups have too few files to be divided.")
		return nil
	}

	until := slices.MaxFunc(snapshots, byStartTime).StartTime
	firstTask := slices.Min(slices.Collect(maps.Keys(newest)))
	for _, piece := range pieces {
		first := namesOf(cmp.Or(piece.From, firstTask))
		name := fmt.Sprintf("%s, from /%s", newest[pathOf(first[0])].Source.Host, path.Join(first[1:]...))
		parts = append(parts, plannedPart{spec: newPartSpec(piece.Range, until), name: name, size: piece.Size})
	}

	slices.SortStableFunc(parts, func(a, b plannedPart) int { return cmp.Compare(b.size.Cost, a.size.Cost) })
	d.Explain("The verification was divided into " + fsm.Plural(len(parts), "part") + " by the sizes of the folders.")
	return parts
}

func byStartTime(a, b *snapshot.Manifest) int { return cmp.Compare(a.StartTime, b.StartTime) }

// treeOfTasks returns a tree with one folder for each task, which has the content of the task's snapshot in
// byPath.
func treeOfTasks(ctx context.Context, rep repo.Repository, byPath map[string]*snapshot.Manifest) cut.Item {
	var tasks []cut.Item
	for _, at := range slices.Sorted(maps.Keys(byPath)) {
		task := cut.OfSnapshot(ctx, rep, tree.Root(byPath[at]), true)
		task.Name = at
		tasks = append(tasks, task)
	}
	return cut.Folder("", tasks)
}
