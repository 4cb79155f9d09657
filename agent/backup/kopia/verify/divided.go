package verify

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/internal/panics"
)

// Phase is the phase of a verification that isn't waiting for parts.
const Phase = "verify"

// coordinator runs a divided verification on the run's own node.
type coordinator struct {
	rep       repo.DirectRepository
	req       Request
	snapshots []*snapshot.Manifest

	done                 size // of the accepted parts
	readFiles, readBytes int64
	damage               map[object.ID]error
}

// runDivided lets the readers read the parts while it checks the directories and packs.
func runDivided(
	ctx context.Context, rep repo.DirectRepository, req Request, snapshots []*snapshot.Manifest, planned []plannedPart,
) (backup.VerifyReport, error) {
	c := &coordinator{
		rep:       rep,
		req:       req,
		snapshots: snapshots,
		damage:    map[object.ID]error{},
	}

	var checking sync.WaitGroup
	defer checking.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	var report backup.VerifyReport
	var err error
	checking.Go(func() {
		report, err = panics.Catch(func() (backup.VerifyReport, error) { return c.checkStructure(ctx, nil, nil) })
	})

	req.Meter.SetTotal(totalSize(snapshots))
	if err := c.readAll(ctx, planned); err != nil {
		return backup.VerifyReport{}, err
	}

	checking.Wait()
	if err != nil || len(c.damage) > 0 { // check again, to report each problem and each snapshot with damage
		report, err = c.checkStructure(ctx, c.damage, c.warn)
	}

	// Equal files in different parts were read more than once, but they count once.
	report.ReadFiles = min(c.readFiles, report.Files)
	report.ReadBytes = min(c.readBytes, report.ReadBytes)

	return report, err
}

// checkStructure verifies all snapshots without reading file data. In its report, ReadBytes is the
// size of all distinct files.
func (c *coordinator) checkStructure(
	ctx context.Context, damage map[object.ID]error, warn func(backup.Warning),
) (backup.VerifyReport, error) {
	v := newVerification(c.rep, Request{
		Options: backup.VerifyOptions{Warn: warn},
		Workers: c.req.Workers,
		Meter:   backup.NewMeter(Phase, nil), // discarded: only the parts add to the progress
	})
	v.knownDamage = damage

	report, err := v.verifyAll(ctx, c.snapshots, c.req.Options)
	report.ReadBytes = v.checkedBytes.Load()

	return report, err
}

func (c *coordinator) warn(w backup.Warning) {
	c.req.Meter.CountError()
	if c.req.Options.Warn != nil {
		c.req.Options.Warn(w)
	}
}

// readAll gives the parts to the readers, and then reads on this node each part whose result wasn't accepted.
func (c *coordinator) readAll(ctx context.Context, planned []plannedPart) error {
	c.req.Meter.SetPhase(fsm.PhaseParts)
	accepted := c.runParts(ctx, planned)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	c.req.Meter.SetPhase(Phase)
	c.req.Meter.AddDone(c.done.files, c.done.bytes)

	for i, part := range planned {
		if accepted[i] {
			continue
		}
		if err := c.readHere(ctx, part.spec); err != nil {
			return err
		}
	}

	return nil
}

// runParts gives the parts to the readers, and returns for each whether it was found intact.
func (c *coordinator) runParts(ctx context.Context, planned []plannedPart) (accepted []bool) {
	parts := make([]backup.Part, len(planned))
	for i, part := range planned {
		spec, _ := json.Marshal(part.spec) // it has only strings and numbers
		parts[i] = backup.Part{
			Number: i + 1,
			Name:   part.name,
			Files:  part.size.Files,
			Bytes:  part.size.Bytes,
			Spec:   spec,
		}
	}

	accepted = make([]bool, len(planned))
	for _, result := range c.req.Options.Division.RunParts(ctx, parts) {
		i := result.Number - 1
		accepted[i] = c.accept(ctx, planned[i].spec, result)
	}

	return accepted
}

// accept counts the result of a part if the reader has read all of it and found no damage.
func (c *coordinator) accept(ctx context.Context, s partSpec, result backup.PartResult) bool {
	var outcome partOutcome
	if result.Failure != "" || json.Unmarshal(result.Data, &outcome) != nil {
		return false
	}
	if outcome.Version != formatVersion || !outcome.Intact || !c.coversAll(ctx, s, outcome) {
		return false
	}

	c.done = size{c.done.files + result.Files, c.done.bytes + result.Bytes}
	c.readFiles += outcome.ReadFiles
	c.readBytes += outcome.ReadBytes

	return true
}

// coversAll reports whether a reader has checked all snapshots of its part, except for those that were
// deleted during the verification.
func (c *coordinator) coversAll(ctx context.Context, s partSpec, outcome partOutcome) bool {
	wanted := s.filter(c.snapshots)
	if digest(wanted) == outcome.Snapshots {
		return true
	}
	if c.rep.Refresh(ctx) != nil {
		return false
	}

	remaining := slices.DeleteFunc(wanted, func(m *snapshot.Manifest) bool {
		_, err := snapshot.LoadSnapshot(ctx, c.rep, m.ID)
		return errors.Is(err, snapshot.ErrSnapshotNotFound)
	})

	return digest(remaining) == outcome.Snapshots
}

// readHere reads a part on this node and collects its damage.
func (c *coordinator) readHere(ctx context.Context, s partSpec) error {
	req := c.req
	req.Options.Warn = nil
	req.Meter = backup.NewMeter(Phase, nil)
	v := newVerification(c.rep, req)

	done, err := v.verifyRange(ctx, s.paths(), s.filter(c.snapshots))
	if err != nil && !errors.Is(err, backup.ErrCorrupt) {
		return err
	}

	// A directory with an invalid name in it is readable, and checkStructure finds the name itself.
	maps.DeleteFunc(v.damaged, func(_ object.ID, err error) bool { return errors.Is(err, filename.ErrInvalid) })
	maps.Copy(c.damage, v.damaged)

	c.req.Meter.AddDone(done.files, done.bytes)
	c.readFiles += v.readFiles.Load()
	c.readBytes += v.readBytes.Load()

	return nil
}
