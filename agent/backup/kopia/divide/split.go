package divide

import (
	"context"
	"fmt"
	"slices"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/tree"
)

const (
	// maxBases limits how often a range is stopped and continued.
	maxBases = 12
	// sizeSample is how many files are looked up to estimate the bytes that a part has left.
	sizeSample = 8
)

// countReader learns from a part how many readers there are. The cluster doesn't say that, and they
// may be fewer than are allowed.
func (c *Coordinator) countReader(p *part) {
	if first, known := c.firstParts[p.result.Node]; known {
		c.firstWave = min(c.firstWave, max(first, p.Number)-1)
	} else {
		c.firstParts[p.result.Node] = p.Number
	}
}

// idleReaders returns how many readers probably have nothing to do. A reader has either ended a part,
// or is still busy with one of the first wave.
func (c *Coordinator) idleReaders() int {
	readers := len(c.firstParts)
	if c.running > readers { // some of them may still wait for a reader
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

// stopLongest asks the oldest running parts to stop, so that the idle readers can take over their rest.
func (c *Coordinator) stopLongest(ctx context.Context) {
	idle := c.idleReaders()
	var chosen []*part
	for _, p := range c.parts {
		switch {
		case p.ended:
		case p.splitInto > 0: // its rest will need the idle readers
			return
		case p.canSplit && len(p.spec.Bases) < maxBases && len(chosen) < idle:
			chosen = append(chosen, p)
		}
	}

	if c.room() < 2*(idle+len(chosen)) {
		return
	}

	for i, p := range chosen {
		if c.Division.Parts.Stop(ctx, p.Number) == nil { // otherwise it just goes on
			p.splitInto = 1 + (idle+len(chosen)-1-i)/len(chosen)
		}
	}
}

// baseAfter returns the part from which others continue the range of p. They can't take the entries
// of a reader that had other mounts.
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

	survey := c.survey(ctx, within, func(folder string, found func(string, bool) bool) {
		findFinished := finished.open(ctx, folder)
		list(folder, func(name string, isFolder bool) bool {
			return (findFinished != nil && findFinished(name) != nil) || found(name, isFolder)
		})
	})

	_, fileBytes := c.inspector.Prove(survey.Sample(sizeSample), 0)
	root := survey.Tree(fileBytes, c.Previous == nil || c.Full)

	template := part{base: base}
	template.Reason = fmt.Sprintf("part %d was split, because readers were idle", p.Number)

	n := p.splitInto
	switch {
	case p.report == nil:
	case len(c.firstParts) < 2: // the reader that seemed to be idle was its own
		n = 1
	case n > 2 && c.isSlow(p): // the others would wait for it again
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
