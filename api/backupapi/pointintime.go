package backupapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/advice"
)

// backupWithTime returns the backup with which a database gets to a moment. A backup that is named by its whole id is
// taken at its word, and otherwise stands for its task.
func backupWithTime(c *rest.Call, named *fsm.Backup, until time.Time) (*fsm.Backup, error) {
	v, at := c.View, model.RestoreTime(&until)
	isChosen := strings.Contains(c.Request.URL.Path, named.ID)
	if isChosen && named.Covers().Has(at) {
		return named, nil
	}

	usable := v.GoodBackups(named.Task)
	if named.Task == "" {
		usable = append(usable, named)
	}

	refuse := func(format string, args ...any) error {
		return fsm.Errorf(fsm.Conflict, "the database can't be restored to %s: %s",
			until.Format(time.RFC3339Nano), fmt.Sprintf(format, args...))
	}

	// The oldest has the least log, and so the least that can be damaged.
	trusted := oldestOf(usable, func(b *fsm.Backup) bool { return b.Trusted().Has(at) })
	if trusted != nil {
		moment := fsm.Span{From: at, To: at}
		if fsm.RepeatedIn(usable, trusted.History()).Contain(moment) {
			return nil, refuse("the server's clock was wrong, and has shown that time twice; "+
				"for the first of these moments, name backup %s", describeOrigin(trusted))
		}

		isRival := func(b *fsm.Backup) bool {
			return fsm.AreRivals(b.History(), trusted.History()) && b.Claims().Contain(moment)
		}
		if rival := oldestOf(usable, isRival); rival != nil {
			return nil, refuse("two histories claim that time, because of a wrong clock or a second primary: "+
				"that of backup %s, and that of %s; to restore the one that has it, name it",
				describeOrigin(trusted), describeOrigin(rival))
		}

		return trusted, nil
	}

	if doubted := oldestOf(usable, func(b *fsm.Backup) bool { return b.Covers().Has(at) }); doubted != nil {
		return nil, refuse("the server's clock was wrong; to go by that clock anyway, name backup %s",
			describeOrigin(doubted))
	}
	if !slices.ContainsFunc(usable, func(b *fsm.Backup) bool { return b.Covers() != fsm.Span{} }) {
		return nil, rest.Invalid("until", "needs a usable backup that was made with --postgres")
	}

	covered, hint := fsm.SpansOf(usable), adviseOnTime(c, named, at)
	if len(covered) == 0 {
		return nil, refuse("no backup has a time that is certain; bcm backup show has the times of each%s", hint)
	}
	if hint == "" && at > covered[len(covered)-1].To {
		hint = "; if the server still runs, back it up first"
	}

	return nil, refuse("%s%s", covered.Nearest(until), hint)
}

func oldestOf(newestFirst []*fsm.Backup, fits func(*fsm.Backup) bool) *fsm.Backup {
	for _, b := range slices.Backward(newestFirst) {
		if fits(b) {
			return b
		}
	}

	return nil
}

func describeOrigin(b *fsm.Backup) string {
	return fmt.Sprintf("%s (read at %s from %s)", b.ID, b.FinishedAt, cmp.Or(b.Cursor.ReadFrom, "its server"))
}

// adviseOnTime says where else a time is that no usable backup of a task has, as the end of a sentence.
func adviseOnTime(c *rest.Call, named *fsm.Backup, at table.Time) (hint string) {
	v := c.View
	for b := range v.Backups.By("client", named.Client) {
		isOfSameServer := fsm.ValueOf(b.Cursor).Identity == fsm.ValueOf(named.Cursor).Identity
		isRelated := b.Task == named.Task || isOfSameServer && c.Sees(b)

		switch {
		case !isRelated || !b.Covers().Has(at):
		case b.Bin != nil:
			hint = "; a backup in the bin has it" + b.BinAdvice()
		case !b.IsStored():
		case v.Condition(b).Usable:
			return fmt.Sprintf("; backup %s of another task has it, so name that one", b.ID)
		case hint == "":
			hint = fmt.Sprintf("; backup %s would have it, but %s", b.ID, v.Condition(b).Text())
		}
	}

	if hint == "" && v.ReplacedAt() != 0 {
		hint = "; the restored state may not know all backups: bcm storage repository snapshots " +
			advice.Quote(model.RepositoryName(v, named.Repository))
	}

	return hint
}

// coveredOnlyBy returns the times that no other usable backup of the task has.
func coveredOnlyBy(v *fsm.View, b *fsm.Backup) fsm.Spans {
	if b == nil || !b.IsStored() || b.Covers() == (fsm.Span{}) {
		return nil
	}

	var others fsm.Spans
	for _, other := range v.GoodBackups(b.Task) {
		if other.ID != b.ID && !fsm.AreRivals(other.History(), b.History()) {
			others = others.With(other.Covers())
		}
	}

	return others.Lack(b.Covers())
}
