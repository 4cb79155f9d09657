package backup

import (
	"context"
	"errors"
	"slices"

	"bcm/fsm"
)

// verify verifies one snapshot, or all if the order names none.
func (r messagingRole) verify(ctx context.Context, repo Repo, o fsm.Order, ev Events) (fsm.Outcome, error) {
	division, endParts := r.divide(ctx, o)
	defer endParts()

	opt := r.verifyOptions(o)
	opt.Division = division
	opt.Expected, opt.Skipped = snapshotIDs(o.Expected), snapshotIDs(o.Binned)
	check := fsm.ValueOf(o.GateCheck)
	opt.Trash = r.connector.trashOf(check)
	report, damagedInBin, err := r.verifyForGate(ctx, repo, opt, snapshotIDs(check.Bin), ev)
	if errors.Is(err, ErrNoRepository) || errors.Is(err, ErrNoKey) {
		report.Damaged = opt.Expected
	}

	var hit []string
	for _, id := range report.Damaged {
		hit = append(hit, string(id))
	}

	out := fsm.Outcome{
		Stats: fsm.Stats{
			Files:    report.Files,
			Bytes:    report.ReadBytes,
			Warnings: report.ProblemCount,
		},
		Warnings:         warningTexts(report.Problems),
		DamagedSnapshots: hit,
		AllTried:         report.CheckedAll,
		Healed:           r.findHealed(ctx, repo, o, ev),
		Unknown:          adoptable(report, o.Fence.Epoch),
		ReadBack:         o.GateCheck != nil,
		DamagedInBin:     damagedInBin,
		Coverage:         check.Coverage(),
	}

	r.attachWarnings(&out, report.Problems)
	return out, err
}

// verifyForGate verifies some snapshots in the bin too. Damage in the bin doesn't make it fail.
func (r *Role) verifyForGate(
	ctx context.Context, repo Repo, opt VerifyOptions, bin []SnapshotID, ev Events,
) (report VerifyReport, damagedInBin []string, err error) {
	if len(bin) > 0 {
		withBin := opt
		withBin.Expected, withBin.Warn = slices.Concat(opt.Expected, bin), nil
		withBin.Skipped = slices.DeleteFunc(slices.Clone(opt.Skipped), func(id SnapshotID) bool {
			return slices.Contains(bin, id)
		})

		report, err = r.engine.Verify(ctx, repo, withBin, ev)
		for _, id := range report.Damaged {
			if slices.Contains(bin, id) {
				damagedInBin = append(damagedInBin, string(id))
			}
		}
		if len(damagedInBin) == 0 {
			return report, nil, err
		}
	}

	report, err = r.engine.Verify(ctx, repo, opt, ev)

	return report, damagedInBin, err
}

// findHealed returns the given-up snapshots that are whole again. Two passes sort out the damaged ones, the first
// without reading files. Only a pass that reads everything and succeeds is evidence.
func (r *Role) findHealed(ctx context.Context, repo Repo, o fsm.Order, ev Events) []string {
	left := slices.Clone(o.GivenUp)
	others := slices.DeleteFunc(slices.Concat(o.Expected, o.Binned), func(id string) bool {
		return slices.Contains(left, id)
	})
	opt := VerifyOptions{Skipped: snapshotIDs(others)}

	for _, percent := range []float64{0, 100, 100} {
		if len(left) == 0 {
			break
		}

		opt.Percent, opt.Expected = percent, snapshotIDs(left)
		report, err := r.engine.Verify(ctx, repo, opt, ev)
		if err == nil && percent == 100 {
			return left
		}

		opt.Skipped = append(opt.Skipped, report.Damaged...)
		left = slices.DeleteFunc(left, func(id string) bool { return slices.Contains(report.Damaged, SnapshotID(id)) })
	}

	return nil
}

func snapshotIDs(texts []string) (ids []SnapshotID) {
	for _, id := range texts {
		ids = append(ids, SnapshotID(id))
	}
	return ids
}
