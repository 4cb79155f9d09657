package command

import (
	"cmp"
	"iter"
	"slices"

	"bcm/fsm"
)

// AcceptBackup records that a person accepts what is suspicious about a backup, and what it lacks.
// Later backups are compared with it.
type AcceptBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply also accepts the same in the backups before and after it.
func (c *AcceptBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}

		if t, _ := tx.Tasks.Get(b.Task); fsm.ValueOf(t).LogGap != "" {
			putPromotion(tx, b.Task, nil)
		}

		wasOff := acceptOff(tx, b)
		accepted, open := b.Omissions.Split()
		switch gap := setLogGap(tx, b.Task, ""); {
		case b.Anomaly != "" || len(open) > 0 || awaitsAcceptedLink(tx, b):
		case wasOff:
			return nil
		case gap != "":
			tx.Detail = gap
			return nil
		case b.AcceptedAt != 0 || len(accepted) > 0:
			tx.Detail = "it was accepted already" // no error, for scripts that accept a series one by one
			return nil
		case len(b.Escapes()) > 0:
			return fsm.Errorf(fsm.Conflict, "there is nothing to accept in backup %s. To give it to limited "+
				"users, add the target of its symlink with bcm client update --add-folder; "+
				"see: bcm backup show %[1]s", b.ID)
		default:
			return fsm.Errorf(fsm.Conflict, "there is nothing to accept: the result of backup %s is as usual", b.ID)
		}

		tx.Detail = cmp.Or(b.Anomaly, "it lacks "+open.String())
		if awaitsAcceptedLink(tx, b) {
			tx.Detail = cmp.Or(b.Anomaly, b.Escapes()[0].Path+" leads out of the client's folders")
			acceptEscapes(tx, b)
		}

		if !tx.ReplaysBefore(14) {
			older, newer := neighbours(tx, b)
			acceptSeries(tx, b, slices.Backward(older))
			acceptSeries(tx, b, slices.All(newer))
		}

		b.Omissions = b.Omissions.Accept(b.Omissions)
		makeAcceptanceLast(tx, b)
		if b.Anomaly != "" {
			acceptAnomaly(tx, b)
		}

		return nil
	})
}

// neighbours returns the other good backups of a backup's task, the oldest first.
func neighbours(tx *fsm.Tx, b *fsm.Backup) (older, newer []*fsm.Backup) {
	for _, other := range slices.SortedFunc(tx.Backups.By("good", b.Task), fsm.CompareStart) {
		if order := fsm.CompareStart(other, b); order < 0 {
			older = append(older, other)
		} else if order > 0 {
			newer = append(newer, other)
		}
	}

	return older, newer
}

// acceptSeries extends an acceptance to the next backups in one direction, up to the first that doesn't
// have the same problem.
func acceptSeries(tx *fsm.Tx, accepted *fsm.Backup, next iter.Seq2[int, *fsm.Backup]) {
	suspicious := accepted.Anomaly != ""
	for _, old := range next {
		if old.Disputed || accepted.Disputed || awaitsAcceptedLink(tx, old) {
			continue // the two may be from different machines or folders
		}

		suspicious = suspicious && old.Anomaly != ""
		if !suspicious && !slices.ContainsFunc(old.Omissions, accepted.Omissions.Cover) {
			return
		}

		b := *old
		b.Omissions = b.Omissions.Accept(accepted.Omissions)
		followsRejection := fsm.ValueOf(old.Screening).IsRejected && fsm.CompareStart(old, accepted) > 0
		switch {
		case suspicious && !isSuspiciousBeside(tx, old, accepted):
			acceptAnomaly(tx, &b)
		case followsRejection && fsm.ValueOf(accepted.Screening).IsRejected:
			withdrawRejection(&b)
		}

		fsm.Put(tx, tx.Backups, &b)
		tx.RecordResult(old, &b)
	}
}

// isSuspiciousBeside reports whether a backup has lost more than the one that a person has accepted.
func isSuspiciousBeside(tx *fsm.Tx, b, accepted *fsm.Backup) bool {
	// A user who accepts the backup after a clean-up doesn't take back the rejection of those before.
	staysRejected := fsm.ValueOf(b.Screening).IsRejected && fsm.CompareStart(b, accepted) < 0
	if staysRejected || b.Screening.Exceeds(accepted.Screening) {
		return true
	}

	isAlike := b.Sizes == nil && b.Cursor == nil &&
		b.Stats.Files == accepted.Stats.Files && b.Stats.Bytes == accepted.Stats.Bytes
	if tx.ReplaysBefore(15) {
		isAlike = b.Anomaly == accepted.Anomaly
	}
	if isAlike {
		return false
	}

	if b.Sizes != nil && accepted.Sizes != nil && len(b.Sizes.Anomalies(accepted.Sizes)) > 0 {
		return true
	}

	return tx.SourceOf(b).Anomaly(b, accepted) != ""
}

func acceptAnomaly(tx *fsm.Tx, b *fsm.Backup) {
	b.Anomaly, b.Disputed = "", false
	if b.Status == fsm.Warning && b.Stats.Warnings == 0 {
		b.Status = fsm.Succeeded
	}
	if !tx.ReplaysBefore(14) {
		b.AcceptedAt = tx.At
	}
}

// recordOmissions stores what a new backup lacks. The acceptance of an unreadable path lasts as long as
// each backup lacks the same.
func recordOmissions(tx *fsm.Tx, b *fsm.Backup, reported fsm.Omissions) {
	if !b.IsStored() || tx.ReplaysBefore(14) {
		return
	}

	for i, o := range reported {
		if o.Kind == fsm.SilentChange && tx.AwaitsFormat(17) { // as older managers do with a kind that they don't know
			reported[i].Kind = ""
		}
	}

	b.Omissions = reported.Summarise()
	if b.Omissions = tx.OmissionsOf(b); len(b.Omissions) == 0 {
		return
	}

	if older, _ := neighbours(tx, b); len(older) > 0 {
		accepted, _ := older[len(older)-1].Omissions.Split()
		b.Omissions = b.Omissions.Accept(accepted)
		makeAcceptanceLast(tx, b) // it may be from before omissions had kinds
	}

	if t, ok := tx.Tasks.Get(b.Task); ok {
		b.Omissions = b.Omissions.AcceptLasting(t.AcceptedOmissions)
	}
}

// maxLastingAcceptances limits [fsm.Task.AcceptedOmissions]. The oldest ones are forgotten.
const maxLastingAcceptances = 1000

// makeAcceptanceLast accepts those omissions of a backup that have a kind in all backups of its task, including
// future ones.
func makeAcceptanceLast(tx *fsm.Tx, accepted *fsm.Backup) {
	task, ok := tx.Tasks.Get(accepted.Task)
	if !ok {
		return
	}

	added := slices.DeleteFunc(slices.Clone(accepted.Omissions), func(o fsm.Omission) bool {
		return !o.Kind.IsLasting() || !o.Accepted || slices.Contains(task.AcceptedOmissions, o)
	})
	if len(added) == 0 {
		return
	}

	t, all := *task, slices.Concat(task.AcceptedOmissions, added)
	t.AcceptedOmissions = all[max(0, len(all)-maxLastingAcceptances):]
	fsm.Put(tx, tx.Tasks, &t)

	for _, old := range slices.Concat(neighbours(tx, accepted)) {
		b := *old
		if b.Omissions = b.Omissions.AcceptLasting(added); !slices.Equal(b.Omissions, old.Omissions) {
			fsm.Put(tx, tx.Backups, &b)
			tx.RecordResult(old, &b)
		}
	}
}
