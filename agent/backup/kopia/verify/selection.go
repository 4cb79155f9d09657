package verify

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
)

// Restorable verifies selections, which are given by their paths for messages. Unlike [Run], it accepts a
// file that can still be read from the remains of a lost pack.
func Restorable(
	ctx context.Context, rep repo.DirectRepository, req Request, selections map[string]*tree.Selection,
) (report backup.VerifyReport, err error) {
	v := newVerification(rep, req)
	v.tryRemains = true
	if v.packs, err = kopiablob.ReadBlobMap(ctx, rep.BlobReader()); err != nil {
		return report, provider.Classify(err)
	}

	err = v.run(ctx, func(ctx context.Context) {
		for _, at := range slices.Sorted(maps.Keys(selections)) {
			v.walkSelection(ctx, selections[at], at)
		}
	})

	if gone := provider.OperationOf(ctx).Err(); gone != nil {
		err = gone // reads that failed because the storage is gone prove nothing
	}

	return v.report(1), err
}

func (v *verification) walkSelection(ctx context.Context, s *tree.Selection, at string) {
	item := verifyItem{entry: s.Entry, path: at}
	if s.Whole() && (s.Filter == nil || !s.Entry.Mode().IsDir()) {
		v.walk(ctx, item)
		return
	}

	for child, err := range s.ChildrenFrom(ctx, v.rep, "") {
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			v.recordDamage(ctx, item, err)
			return
		}

		v.walkSelection(ctx, child, path.Join(at, child.Entry.Name))
	}
}
