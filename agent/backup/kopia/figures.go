package kopia

import (
	"context"
	"sync"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/divide"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/panics"
)

// estimate sets the expected size of the backup: that of the previous one, or else the result
// of a count that runs during the backup. The returned function stops the count.
func (b *backupRun) estimate(ctx context.Context, previous []*tree.Entry) (end func()) {
	for _, root := range previous {
		sum := root.DirSummary
		if sum != nil && sum.IncompleteReason == "" {
			b.meter.SetTotal(sum.TotalFileCount, sum.TotalFileSize)
			return func() {}
		}
	}

	if b.src.IsCommand || b.opt.Only != nil || b.join != nil { // the cut of a join has set the total
		return func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	var counting sync.WaitGroup
	counting.Go(func() {
		defer panics.Recover(b.op.Fail)

		if b.src.MayBeRemote() { // a count would need a third as many requests as the backup
			size := divide.Estimate(ctx, b.src.Inspector())
			b.meter.SetTotal(size.Files, size.Bytes)
		} else if files, bytes, err := b.src.Size(ctx, b.source); err == nil { // the backup reports errors
			b.meter.SetTotal(files, bytes)
		}
	})

	return func() {
		cancel()
		counting.Wait()
	}
}

// correctStats replaces kopia's statistics with those of this package: kopia doesn't know which
// files are unchanged, and counts deleted ones as errors.
func (b *backupRun) correctStats(manifest *snapshot.Manifest) {
	if b.src.IsCommand || manifest.RootEntry == nil || manifest.RootEntry.DirSummary == nil {
		return
	}

	stored, unchanged := b.src.FileCounts()
	manifest.Stats.NonCachedFiles = int32(stored)
	manifest.Stats.CachedFiles = int32(unchanged)
	list, count := b.warnings.All()
	sum := manifest.RootEntry.DirSummary
	sum.FatalErrorCount = 0
	sum.IgnoredErrorCount = int(count)

	sum.FailedEntries = nil
	for _, w := range list[:min(len(list), fs.MaxFailedEntriesPerDirectorySummary)] {
		sum.FailedEntries = append(sum.FailedEntries, &fs.EntryWithError{EntryPath: w.Path, Error: w.Reason})
	}
}
