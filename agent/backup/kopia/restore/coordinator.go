package restore

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Phase is the phase of a restore that isn't waiting for parts.
const Phase = "restore"

const (
	// partsPerReader is high enough for a fast reader to take more than a slow one.
	partsPerReader = 8
	// maxEvenParts limits how many full parts the work is divided into. Parts are not always full, so there
	// can be up to twice as many, and one more for each target.
	maxEvenParts = fsm.MaxParts / 4
	// bytesPerStripe is about three packs.
	bytesPerStripe = 64 << 20
)

// coordinator runs a divided restore on the run's own node.
type coordinator struct {
	*restorer

	division *backup.Division
	limit    int64 // the greatest cost of a part
	planners []*planner
	obstacle string // the reason that the user gets if there are fewer than two parts
}

// newCoordinator returns nil if the restore isn't divided, and explains why.
func newCoordinator(r *restorer, req Request, destinations []destination) *coordinator {
	d := req.Target.Division
	if d == nil {
		return nil
	}

	var total, bytes int64
	for _, dest := range destinations {
		files, others, size := dest.selection.Size()
		total, bytes = total+cut.ReadCost(files, others, size), bytes+size
	}

	switch {
	case r.dryRun:
		d.Explain("A dry run is never divided, because it can't write the file that proves a common target.")
	case hasNestedTargets(destinations):
		d.Explain("The restore is not divided, because one of its source paths is inside another.")
	case !r.spare.sufficesFor(d.Readers * r.writers):
		d.Explain("The restore is not divided, because the target has room to replace only a few files at a time.")
	case d.Auto && total < cut.MinAutoCost:
		d.Explain("The restore is too small to gain from more readers.")
	default:
		return &coordinator{
			restorer: r,
			division: d,
			limit:    partLimit(total, bytes, d.Readers, r.fileReader.Volumes()),
			obstacle: "it has too few files",
		}
	}

	return nil
}

// partLimit returns the greatest cost of a part. With stripes, a part should have packs in all of them. Otherwise
// several readers often wait for one storage while others are idle.
func partLimit(cost, bytes int64, readers, volumes int) int64 {
	parts := int64(min(readers*partsPerReader, maxEvenParts))
	if volumes > 1 && cut.ReadCost(0, 0, bytes) > cost/2 {
		parts = min(parts, int64(readers)*max(bytes/int64(readers*volumes)/bytesPerStripe, 1))
	}

	return cost/parts + 1
}

// hasNestedTargets reports whether a restore writes to the same directory for two source paths.
func hasNestedTargets(destinations []destination) bool {
	paths := make([]string, len(destinations))
	for i, dest := range destinations {
		paths[i] = strings.TrimSuffix(path.Join(dest.target.Dir, dest.name), "/") + "/"
	}

	slices.Sort(paths)
	for i := 1; i < len(paths); i++ {
		if strings.HasPrefix(paths[i], paths[i-1]) {
			return true
		}
	}

	return false
}

// newPlanner returns the planner for a target, or nil if this node restores it alone.
func (c *coordinator) newPlanner(index int, dest destination, out *target.Target) *planner {
	if cut.ReadCost(dest.selection.Size()) < c.limit {
		return nil
	}

	if c.division.Auto && !dest.isRemote() {
		c.obstacle = "the target is not on a network file system"
		return nil
	}
	if err := out.CheckNoMounts(); err != nil {
		c.obstacle = err.Error()
		return nil
	}

	p := &planner{
		index:  index,
		root:   dest.selection,
		out:    out,
		limit:  c.limit,
		walked: map[*tree.Selection]walkedDir{},
	}

	c.planners = append(c.planners, p)
	return p
}

// runParts lets the readers restore the parts, and queues everything that they haven't done.
func (c *coordinator) runParts(ctx context.Context) error {
	var planned []*plannedPart
	for _, p := range c.planners {
		planned = append(planned, p.planned...)
	}

	slices.SortStableFunc(planned, func(a, b *plannedPart) int { return cmp.Compare(b.cost, a.cost) })
	for i, part := range planned {
		part.number = i + 1
	}

	reports, err := c.collectReports(ctx, planned)
	if err != nil {
		return err
	}

	return c.join(ctx, planned, reports)
}

// collectReports runs the parts and returns the reports of the complete ones by number. When it
// returns, the workspaces are removed and no reader may write any more.
func (c *coordinator) collectReports(ctx context.Context, planned []*plannedPart) (reports map[int]report, err error) {
	parts, err := c.createWorkspaces(planned)
	if err != nil {
		c.division.Explain("The restore is not divided, because " + err.Error() + ".")
		return nil, c.removeWorkspaces()
	}

	c.division.Explain("The restore was divided into " + fsm.Plural(len(parts), "part") +
		" by the sizes of the folders.")

	c.meter.SetPhase(fsm.PhaseParts)
	results := c.division.RunParts(ctx, parts)
	if ctx.Err() != nil {
		return nil, errors.Join(context.Cause(ctx), c.removeWorkspaces())
	}

	reports = c.readReports(planned, results)

	c.meter.SetPhase(Phase)
	for _, rep := range reports {
		c.addCounts(rep)
	}

	err = c.removeWorkspaces()
	if err == nil && len(reports) < len(planned) {
		err = c.awaitLostReaders(ctx)
	}

	return reports, err
}

// createWorkspaces writes the plan of each target and returns the parts. Its errors complete the
// sentence that explains why a restore isn't divided.
func (c *coordinator) createWorkspaces(planned []*plannedPart) ([]backup.Part, error) {
	if len(planned) < 2 {
		return nil, errors.New(c.obstacle)
	}

	owners := c.owners.Table()
	parts := make([]backup.Part, len(planned))
	for _, p := range c.planners {
		spec, err := c.createWorkspace(p, plan{
			Nonce:      rand.Text(),
			Privileged: os.Geteuid() == 0,
			FileSystem: p.out.FileSystem(),
			Owners:     owners,
			Undoable:   c.replaced != nil,
			Replaced:   c.replaced.Marks(),
			Parts:      map[int][]nameRange{},
		})
		if err != nil {
			return nil, fmt.Errorf("no temporary folder can be created in the target: %s", provider.Reason(err))
		}

		for _, part := range p.planned {
			parts[part.number-1] = backup.Part{
				Number: part.number,
				Name:   p.out.DisplayPath(part.name()),
				Files:  part.files,
				Bytes:  part.bytes,
				Spec:   spec,
			}
		}
	}

	return parts, nil
}

// createWorkspace adds the parts of a target to a plan, writes it, and returns the Spec of the parts.
func (c *coordinator) createWorkspace(p *planner, content plan) (spec []byte, err error) {
	for _, part := range p.planned {
		content.Parts[part.number] = part.ranges
	}

	encoded, err := encodeGob(content)
	if err != nil {
		return nil, err
	}

	p.workspace, err = p.out.CreateWorkspace(encoded)
	return encodeJSON(partSpec{Version: formatVersion, Target: p.index, Plan: target.Checksum(encoded)}), err
}

// readReports seals the workspaces and returns the reports of the complete parts by number.
func (c *coordinator) readReports(planned []*plannedPart, results []backup.PartResult) map[int]report {
	claims := map[*planner]map[int][]string{}
	for _, p := range c.planners {
		if sealed, err := p.workspace.Seal(); err == nil { // otherwise, this node repeats the parts
			claims[p] = sealed
		}
	}

	reports := map[int]report{}
	for _, result := range results {
		p := planned[result.Number-1].planner
		if rep, ok := readReport(p.workspace, result, claims[p][result.Number]); ok {
			reports[result.Number] = rep
		}
	}

	return reports
}

// readReport returns the report of a part if its reader has finished it and was the last to claim it.
// A reader that the cluster had given up may still have claimed the part later, and begun to write its files
// again.
func readReport(workspace *target.Workspace, result backup.PartResult, claims []string) (rep report, ok bool) {
	var receipt partReceipt
	if result.Failure != "" || json.Unmarshal(result.Data, &receipt) != nil {
		return rep, false
	}
	if receipt.Version != formatVersion || !slices.Equal(claims, []string{receipt.Claim}) {
		return rep, false
	}

	encoded, err := workspace.Read(receipt.Claim, receipt.Report)
	ok = err == nil && decodeGob(encoded, &rep) == nil

	return rep, ok
}

func (c *coordinator) removeWorkspaces() error {
	var errs []error
	for _, p := range c.planners {
		if p.workspace != nil {
			p.workspace.Close()
		}

		if _, err := p.out.RemoveWorkspace(); errors.Is(err, target.ErrLeftBehind) {
			c.problems.Add(p.out.DisplayPath("."), err.Error())
		} else if err != nil {
			errs = append(errs, fmt.Errorf("%w: %w", backup.ErrTarget, err))
		}
	}

	return errors.Join(errs...)
}

// removeWorkspace removes the workspace of an earlier attempt, and waits until its readers have stopped.
func (r *restorer) removeWorkspace(ctx context.Context, out *target.Target) error {
	existed, err := out.RemoveWorkspace()
	if err != nil && !errors.Is(err, target.ErrLeftBehind) {
		return fmt.Errorf("%w: %w", backup.ErrTarget, err)
	}
	if !existed {
		return nil
	}

	return r.awaitLostReaders(ctx)
}

// join queues the parts that have no report, and the entries that readers have left to the coordinator.
func (c *coordinator) join(ctx context.Context, planned []*plannedPart, reports map[int]report) error {
	for _, part := range planned {
		rep, complete := reports[part.number]
		lost := !complete || rep.TakenOver
		if lost && part.planner.workspace != nil {
			part.planner.workspace.Resume()
		}
	}

	for _, part := range planned {
		var err error
		if rep, complete := reports[part.number]; complete {
			err = c.walkPostponed(ctx, part.planner.out, rep)
		} else {
			err = c.walkRanges(ctx, part.planner.root, part.planner.out, part.ranges)
		}

		if err != nil {
			return err
		}
	}

	return nil
}
