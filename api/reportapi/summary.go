package reportapi

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
)

// badNews lists what went wrong with a task, or returns "".
func (t ReportTask) badNews() string {
	var parts []string
	for _, count := range []struct {
		n    int64
		what string
	}{
		{int64(t.PausedDays), "paused day"}, {t.Failed, "failed backup"}, {t.Missed, "missed backup"},
		{t.Cancelled, "cancelled backup"}, {t.Suspicious, "suspicious backup"}, {t.Incomplete, "incomplete backup"},
		{t.RestoresFailed, "failed restore"}, {t.DrillsFailed, "failed drill"},
	} {
		if count.n > 0 {
			parts = append(parts, fsm.Plural(count.n, count.what))
		}
	}

	if n := t.Warning; n > 0 {
		parts = append(parts, fsm.Plural(n, "backup")+" with warnings")
	}

	if t.ChecksNotRun > 0 {
		parts = append(parts, fsm.Plural(t.ChecksNotRun, "check")+" that could not run")
	}

	const week = 7
	if t.LongestGap >= week || t.LongestGap > 0 && (len(parts) > 0 || t.Good == 0) {
		parts = slices.Insert(parts, 0, fsm.Plural(t.LongestGap, "day")+" without a good backup")
	}

	return strings.Join(parts, ", ")
}

// summarise writes the beginning of a report whose figures are complete.
func (r *Report) summarise(v *fsm.View, m month) {
	r.Grid, r.Zone = cmp.Or(cmp.Or(v.Console().URLs...), string(v.Setting(fsm.ClusterID))), v.Zone().Name

	harm, unusable := map[string]int{}, 0
	for _, c := range r.Clients {
		if !slices.Contains([]string{"protected", "new", "retired", "removed"}, c.Status) {
			harm[fmt.Sprintf("%s is %s today: %s", c.Title(), inWords(c.Status), c.Reason)] = math.MaxInt
		}

		for _, t := range c.Tasks {
			if c.IsOfServer() && len(r.ServerTasks) > 0 {
				t.Failed, t.Cancelled = 0, 0 // the lines of its tasks have them
			}
			if news := t.badNews(); news != "" {
				harm[fmt.Sprintf("%s of %s: %s", t.Title(), c.Title(), news)] = t.LongestGap
			}
			if len(t.Unusable) > 0 {
				harm[fmt.Sprintf("%s of %s has %s", t.Title(), c.Title(), t.describeUnusable())] = math.MaxInt - 1
				unusable += len(t.Unusable)
			}
		}
	}

	for _, t := range r.ServerTasks {
		if t.Failed > 0 {
			failed := fsm.Plural(t.Failed, "failed or cancelled backup")
			harm[fmt.Sprintf("%s of %s on %s: %s", t.Name, t.Client, t.Server, failed)] = 0
		}
	}

	r.Problems = slices.SortedFunc(maps.Keys(harm), func(a, b string) int {
		return cmp.Or(cmp.Compare(harm[b], harm[a]), cmp.Compare(a, b))
	})
	r.Summary = fsm.Plural(len(r.Problems), "problem") + "; " + r.Total.summary()
	if unusable > 0 {
		r.Summary += "; " + fsm.Plural(unusable, "backup") + " can't be used today"
	}
	if len(r.Clients)+len(r.ServerTasks) == 0 {
		r.Summary = "No data: no such client existed in this month"
	}

	r.Notes = []string{"The report doesn't cover machines without a client, or data that no task backs up."}
	epoch, _ := v.Settings.Get(fsm.RecoveryEpoch)
	if v.Epoch() > 0 && m.dayOf(epoch.UpdatedAt) >= 0 {
		r.Notes = append(r.Notes, "An older state was restored on "+m.zone.Local(epoch.UpdatedAt).Format(time.DateOnly)+
			". All that happened between that state and its restore is missing.")
	}

	if v.Servers.Len() > 0 {
		r.Notes = append(r.Notes, "The figures of SEP sesam servers are as they report them, "+
			"without sizes and missed backups. Their tasks are listed only for this month and the last.")
	}
}

func inWords(status string) string { return strings.ReplaceAll(status, "_", " ") }
