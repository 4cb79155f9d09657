package verify

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

const (
	// partsPerReader is low, because each part reads the directories at its ends in all snapshots.
	partsPerReader = 4
	// maxShares limits the number of parts, of which there are up to twice as many.
	maxShares = fsm.MaxParts / 4
	// maxKeySize is the greatest size of a key in JSON, so that two fit into a part.
	maxKeySize = fsm.MaxPartData / 3
)

func weight(e *tree.Entry) int64 { return backup.Weight(e.TreeSize()) }

// divide returns the parts of a verification, or none if it isn't divided, and explains why.
func divide(ctx context.Context, rep repo.Repository, o backup.VerifyOptions, snapshots []*snapshot.Manifest) []span {
	d := o.Division
	if d == nil {
		return nil
	}

	newest := newestOfEachTask(snapshots)
	var total int64
	for _, m := range newest {
		total += weight(tree.Root(m))
	}

	switch {
	case o.Percent == 0:
		d.Explain("The verification reads no file data, so other nodes can't help.")
		return nil
	case d.Auto && float64(total)*o.Percent/100 < backup.MinAutoWeight:
		d.Explain("The verification reads too little data to gain from more readers.")
		return nil
	}

	shares := min(d.Readers*partsPerReader, maxShares)
	c := &cutter{rep: rep, limit: total/int64(shares) + 1}
	for _, m := range newest {
		c.add(ctx, m, rootKey(m), tree.Root(m))
	}

	if len(c.spans) < 2 {
		d.Explain("The backups have too few files to be divided.")
		return nil
	}

	d.Explain(fmt.Sprintf("The verification was divided into %s by the sizes of the folders.",
		fsm.Plural(len(c.spans), "part")))

	return c.finish(slices.MaxFunc(snapshots, byStartTime))
}

func byStartTime(a, b *snapshot.Manifest) int { return cmp.Compare(a.StartTime, b.StartTime) }

// newestOfEachTask returns the newest snapshot of each client and task, in the order of their keys.
func newestOfEachTask(snapshots []*snapshot.Manifest) []*snapshot.Manifest {
	byTask := map[string]*snapshot.Manifest{}
	for _, m := range slices.SortedFunc(slices.Values(snapshots), byStartTime) {
		byTask[rootKey(m)[0]] = m
	}

	return slices.SortedFunc(maps.Values(byTask), func(a, b *snapshot.Manifest) int {
		return slices.Compare(rootKey(a), rootKey(b))
	})
}

// cutter cuts snapshots into spans of about the same weight.
type cutter struct {
	rep    repo.Repository
	limit  int64 // weight of a span
	spans  []span
	filled int64 // weight of the last span
}

// add adds an entry of a snapshot to the last span or to a new one. It splits heavy directories.
func (c *cutter) add(ctx context.Context, m *snapshot.Manifest, k key, e *tree.Entry) {
	if weight(e) > c.limit && e.Type == snapshot.EntryTypeDirectory {
		if entries, err := tree.Open(ctx, c.rep, e); err == nil { // the verification reports errors
			for child, err := range entries.From("") {
				if err == nil {
					c.add(ctx, m, k.child(child.Name), child)
				}
			}
			return
		}
	}

	full := c.filled+weight(e) > c.limit
	if len(c.spans) == 0 || full && fitsInPart(k) {
		name := fmt.Sprintf("%s, from /%s", m.Source.Host, path.Join(k[1:]...))
		c.spans = append(c.spans, span{From: k, name: name})
		c.filled = 0
	}

	files, _, bytes := e.TreeSize()
	last := &c.spans[len(c.spans)-1]
	last.files += files
	last.bytes += bytes
	c.filled += weight(e)
}

func fitsInPart(k key) bool {
	encoded, err := json.Marshal(k)
	return err == nil && len(encoded) <= maxKeySize
}

// finish returns the spans without gaps between them, the largest first.
func (c *cutter) finish(newest *snapshot.Manifest) []span {
	spans := c.spans
	slices.SortFunc(spans, func(a, b span) int { return slices.Compare(a.From, b.From) })
	spans[0].From = nil

	for i := range spans {
		spans[i].Version = spanVersion
		spans[i].Newest = newest.StartTime
		if i > 0 {
			spans[i-1].To = spans[i].From
		}
	}

	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(b.bytes, a.bytes) })
	return spans
}
