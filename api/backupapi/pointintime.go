package backupapi

import (
	"fmt"
	"slices"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// backupWithTime returns the backup with which a database gets to a moment: the named one, or another of its task.
func backupWithTime(c *rest.Call, named *fsm.Backup, until time.Time) (*fsm.Backup, error) {
	v, at := c.View, model.RestoreTime(&until)
	if named.Covers().Has(at) {
		return named, nil
	}

	usable := v.GoodBackups(named.Task)
	for _, b := range slices.Backward(usable) { // the oldest has the least log to fetch
		if b.Covers().Has(at) {
			return b, nil
		}
	}

	if named.Task == "" {
		usable = append(usable, named)
	}

	covered := fsm.SpansOf(usable)
	if len(covered) == 0 {
		return nil, rest.Invalid("until", "needs a usable backup that was made with --postgres")
	}

	advice := ""
	if v.ReplacedAt() != 0 {
		advice = "; the restored state may not know all backups: bcm storage repository snapshots " +
			model.RepositoryName(v, named.Repository)
	}

	for b := range v.Backups.By("task", named.Task) {
		switch {
		case !b.Covers().Has(at):
		case b.Bin != nil:
			advice = "; a backup in the bin has it" + b.BinAdvice()
		case b.IsStored() && advice == "":
			advice = fmt.Sprintf("; backup %s would have it, but %s", b.ID, v.Condition(b).Text())
		}
	}

	if advice == "" && at > covered[len(covered)-1].To {
		advice = "; if the server still runs, back it up first"
	}

	return nil, fsm.Errorf(fsm.Conflict, "the database can't be restored to %s: %s%s",
		until.Format(time.RFC3339Nano), covered.Nearest(until), advice)
}

// coveredOnlyBy returns the times that no other usable backup of the task has.
func coveredOnlyBy(v *fsm.View, b *fsm.Backup) fsm.Spans {
	if b == nil || !b.IsStored() || b.Covers() == (fsm.Span{}) {
		return nil
	}

	others := slices.DeleteFunc(v.GoodBackups(b.Task), func(other *fsm.Backup) bool { return other.ID == b.ID })
	return fsm.SpansOf(others).Lack(b.Covers())
}
