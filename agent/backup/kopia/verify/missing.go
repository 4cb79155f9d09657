package verify

import (
	"cmp"
	"context"
	"errors"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
)

// verifyReadable checks the expected snapshots although a list of snapshots is damaged. It names those that were in
// that list, so that nobody gives it up without knowing them.
func verifyReadable(
	ctx context.Context, rep repo.DirectRepository, req Request, damage error,
) (backup.VerifyReport, error) {
	snapshots, err := manifests.Readable(ctx, rep, req.Options.Expected...)
	if err := cmp.Or(provider.OperationOf(ctx).Err(), ctx.Err()); err != nil { // an outage is no damage
		return backup.VerifyReport{}, err
	}
	if err != nil {
		return backup.VerifyReport{}, errors.Join(damage, err)
	}

	report, err := newVerification(rep, req).verifySnapshots(ctx, snapshots, req.Options)
	if err != nil && !errors.Is(err, backup.ErrCorrupt) {
		return report, err
	}

	report.CheckedAll = true
	return report, damage
}

// reportMissing reports and returns the expected snapshots that don't exist.
func (v *verification) reportMissing(
	roots map[backup.SnapshotID]*tree.Entry,
	expected []backup.SnapshotID,
) (gone []backup.SnapshotID) {
	for _, id := range expected {
		if roots[id] == nil {
			v.meter.CountError()
			v.problems.Add(string(id), "this snapshot is missing in the repository")
			gone = append(gone, id)
		}
	}

	return gone
}
