package divide

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/tree"
)

// Near the end of a backup, some readers are idle while others still work on large parts. The coordinator
// then stops such a part, and splits its unread rest into new parts. The cluster doesn't say how many readers
// there are, so the coordinator estimates that from the results.

const (
	// idleDivisor delays a split until readers have been idle for a tenth of the time that the run has taken.
	idleDivisor = 10
	// maxIdle is the longest time for which readers are idle before a running part is split.
	maxIdle = 2 * time.Minute
	// maxBases limits how often a range is stopped and continued. Each stop adds a snapshot to Spec.Bases.
	maxBases = 12
	// sizeSample is how many files are looked up to estimate the bytes that a part has left.
	sizeSample = 8
)

// splitDelay returns how long readers stay idle before a part is split. A split walks down the tree at least
// twice, to cut and to read, so it would only delay a part that ends within that time.
func (c *Coordinator) splitDelay(elapsed time.Duration) time.Duration {
	return max(min(max(elapsed/idleDivisor, 2*c.cutTime), maxIdle), c.SplitAfter)
}

// noteReader records which node has ended a part, for idleReaders. The first wave is the parts that began at
// once, one on each reader. If a node has ended two parts, the higher number was not in that wave.
func (c *Coordinator) noteReader(p *part) {
	if first, known := c.firstParts[p.result.Node]; known {
		c.firstWave = min(c.firstWave, max(first, p.Number)-1)
	} else {
		c.firstParts[p.result.Node] = p.Number
	}
}

// idleReaders estimates how many readers have nothing to do. Each reader has either ended a part, or is still
// busy with a part of the first wave.
func (c *Coordinator) idleReaders() int {
	readers := len(c.firstParts)
	if c.running > readers { // some of the parts may still be queued
		return 0
	}

	for _, p := range c.parts[:min(c.firstWave, len(c.parts))] {
		if !p.ended {
			readers++
		}
	}

	return max(min(readers, c.Division.Readers)-c.running, 0)
}

// isSlow reports whether the reader of a part was less than half as fast as most others.
func (c *Coordinator) isSlow(p *part) bool {
	rate := func(p *part) float64 {
		return float64(p.result.Files+p.result.Bytes>>20) / max(p.report.Took, 1).Seconds()
	}

	var others, faster int
	for _, other := range c.accepted {
		if other.result.Node == p.result.Node {
			continue
		}

		others++
		if rate(other) > 2*rate(p) {
			faster++
		}
	}

	return 2*faster > others
}

// stopOldest asks the oldest running parts to stop, so that the idle readers can share what these have not
// read yet. It divides the idle readers evenly among the stopped parts.
func (c *Coordinator) stopOldest(ctx context.Context) {
	idle := c.idleReaders()
	var chosen []*part
	for _, p := range c.parts {
		switch {
		case p.ended:
		case p.splitInto > 0: // a part is already stopping, and its rest will occupy the idle readers
			return
		case p.canSplit && len(p.spec.Bases) < maxBases && len(chosen) < idle:
			chosen = append(chosen, p)
		}
	}

	if c.partsLeft() < 2*(idle+len(chosen)) {
		return
	}

	for i, p := range chosen {
		if c.Division.Parts.Stop(ctx, p.Number) == nil { // after an error, the part keeps running
			p.splitInto = 1 + (idle+len(chosen)-1-i)/len(chosen)
		}
	}
}

// baseAfter returns the base for the parts that continue the range of p. That is p itself, unless it has no
// report or its reader had other mounts than the coordinator. Then it is the base of p, which may be nil.
func (c *Coordinator) baseAfter(p *part) *part {
	if p.report == nil || !slices.Equal(p.report.MountPoints, mountsIn(p.spec.Range, c.inspector.Mounts())) {
		return p.base
	}
	return p
}

// split cuts what a stopped part has left into new parts.
func (c *Coordinator) split(ctx context.Context, p *part) {
	base, within := c.baseAfter(p), p.spec.Range
	finished := c.finishedBy(ctx, base)
	list := c.inspector.Lister()

	survey := runSurvey(ctx, c.inspector, within, func(folder string, found func(string, bool) bool) {
		findFinished := finished.open(ctx, folder)
		list(folder, func(name string, isFolder bool) bool {
			return (findFinished != nil && findFinished(name) != nil) || found(name, isFolder)
		})
	})

	_, fileBytes := c.inspector.Prove(survey.Sample(sizeSample), 0) // only for the average size of a file
	root := survey.Tree(fileBytes, c.Previous == nil || c.Full)

	template := part{base: base}
	template.Reason = fmt.Sprintf("part %d was split, because readers were idle", p.Number)

	n := p.splitInto
	switch {
	case p.report == nil:
	case len(c.firstParts) < 2: // only this part's own reader is known, so no other could share the rest
		n = 1
	case n > 2 && c.isSlow(p): // leave the slow reader out, or the others would wait for it again
		n, template.NotOn = n-1, p.result.Node
	}

	pieces, _ := cut.Divide(root, within, root.Cost, slices.Repeat([]int64{1}, n)) // a tree in memory has no errors
	c.queuePieces(pieces, root.Size, template)
}

// finishedBy returns the entries that a part and its bases have finished. It leaves out snapshots
// that can't be loaded.
func (c *Coordinator) finishedBy(ctx context.Context, p *part) *finishedSet {
	var parts []*storedPart
	if p != nil && c.Repo.Refresh(ctx) == nil {
		for ; p != nil; p = p.base {
			if m, err := snapshot.LoadSnapshot(ctx, c.Repo, p.report.Snapshot); err == nil {
				parts = append(parts, &storedPart{root: tree.Root(m), within: p.spec.Range})
			}
		}
	}

	return newFinishedSet(c.Repo, parts)
}
