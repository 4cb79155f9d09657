package restore

import (
	"context"
	"errors"
	"fmt"
	"path"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/backup/kopia/verify"
)

// checkDamage returns [backup.ErrCorrupt] if the storage lacks data of the selected files. It doesn't look
// at the target.
func (r *restorer) checkDamage(ctx context.Context, req Request, destinations []destination) error {
	selections := map[string]*tree.Selection{}
	for _, dest := range destinations {
		selections[path.Join("/", dest.snapshotPath)] = dest.selection
	}

	if !r.dryRun {
		r.meter.SetPhase(verify.Phase)
		defer r.meter.SetPhase(Phase)
	}

	report, err := verify.Restorable(ctx, r.rep, verify.Request{
		Options: backup.VerifyOptions{Percent: req.Target.CheckPercent, Warn: r.problems.AddWarning},
		Workers: req.Writers,
		Batch:   req.HugeFolder,
		Meter:   r.meter,
	}, selections)

	r.meter.ResetDone()

	if !errors.Is(err, backup.ErrCorrupt) || report.ProblemCount == 0 {
		return err
	}

	return fmt.Errorf("%w: at least %d of the backup's files or folders can't be restored, and nothing was changed; "+
		"choose another backup, or get the intact files with an ordinary restore; the first: %s",
		backup.ErrCorrupt, report.ProblemCount, report.Problems[0])
}
