package divide

import (
	"context"
	"fmt"
	"slices"

	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
)

// A reader may see other files than the coordinator, as with an outdated copy or a missing mount. So the
// coordinator checks samples of each report against its own view of the source before it accepts the part.

// filesPerCheck limits the samples: the coordinator looks up about one entry for this many files of a part.
// No reader can take over these lookups.
const filesPerCheck = 100

// inspect reads the report of a part, and compares it with what the coordinator sees and knows.
func (c *Coordinator) inspect(ctx context.Context, p *part) {
	if len(p.result.Data) == 0 {
		return
	}

	report, err := readReport(ctx, c.Repo, p.result.Data)
	if err != nil {
		p.problem = fmt.Sprintf("its report can't be read: %v", err)
		return
	}

	p.report = report
	if p.file != nil || p.spec.Search != "" {
		return
	}

	p.problem = c.compareStates(p)
	if p.problem == "" {
		p.problem = c.checkShrinking(ctx, p)
	}

	readable := make([]bool, len(report.Denied))
	c.inspector.InParallel(len(readable), func(i int) { readable[i] = c.inspector.CanOpen(report.Denied[i]) })
	p.denied = slices.Contains(readable, true)
}

// compareStates returns a problem if the reader has seen entries in another state than the coordinator
// sees them. It skips entries in mounts that differ between the two, because the join reads those itself.
func (c *Coordinator) compareStates(p *part) (problem string) {
	r := p.report
	mounts := slices.Concat(r.MountPoints, c.inspector.Mounts())
	for _, m := range r.Mounts {
		mounts = append(mounts, m.Path)
	}

	n := int(max(r.Files/filesPerCheck/2, 2))
	states := slices.Concat(r.Newest[:min(n, len(r.Newest))], r.Uppermost[:min(n, len(r.Uppermost))])
	states = slices.DeleteFunc(states, func(m source.EntryState) bool {
		return slices.ContainsFunc(mounts, func(at string) bool {
			return (m.Path == at || cut.IsBelow(m.Path, at)) && !c.seesSameMount(p, at)
		})
	})

	if err := c.inspector.Compare(states, c.spec.since(), false); err != nil {
		return err.Error()
	}

	return ""
}

// seesSameMount reports whether a part, or one that it continues, has entered a mount point, and has
// always found the file system there that the coordinator sees.
func (c *Coordinator) seesSameMount(p *part, at string) bool {
	entered := false
	for ; p != nil; p = p.base {
		for _, m := range p.report.Mounts {
			if m.Path == at && !c.inspector.SeesMount(m, c.spec.since()) {
				return false
			}

			entered = entered || m.Path == at
		}
	}

	return entered
}

// checkShrinking returns a problem if a part has less than half of the files that its range had in
// the previous snapshot. A repeated part isn't checked: if a second reader finds as few files, they are
// really gone.
func (c *Coordinator) checkShrinking(ctx context.Context, p *part) (problem string) {
	if c.Previous == nil || p.report.Stopped || p.isRepeat {
		return ""
	}

	if p.filesBefore == nil {
		// After an error, the size is that of the readable folders.
		size, _ := cut.Measure(cut.OfSnapshot(ctx, c.Repo, c.Previous.Root, false), p.spec.Range)
		p.filesBefore = &size.Files
	}

	if found := p.report.Files + int64(len(p.report.Huge)); 2*found < *p.filesBefore {
		return fmt.Sprintf("it has %d files, but had %d in the last backup", found, *p.filesBefore)
	}

	return ""
}
