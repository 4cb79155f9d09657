package sesamsim

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// Bulk is the size of a large server for benchmarks. All results of one night are stored as one
// row, whose field repeat has the number of tasks. They can be listed, but not changed one by one.
type Bulk struct{ Tasks, Nights int }

const (
	bulkTasksPerClient = 4
	bulkTasksPerGroup  = 100
	bulkSourceSize     = int64(20) << 30
)

func bulkTask(i int) string { return fmt.Sprintf("task-%05d", i) }

// add creates the tasks and their results. The schedule fired 12 hours ago, so that it doesn't
// fire during a measurement.
func (b Bulk) add(t *table.Tx) (err error) {
	create := func(name string, body table.Row) table.Row {
		r, failed := t.Create(t.Schema(name), body)
		err = errors.Join(err, failed)
		return r
	}

	last := t.Now.Add(-12 * time.Hour).Truncate(time.Minute).In(t.Zone)
	schedule := table.Row{"name": "NIGHT", "startTime": int64(last.Hour()*60+last.Minute()) * 60_000}
	for _, day := range weekdayFields {
		schedule[day] = true
	}

	create("schedules", schedule)
	create("datastores", table.Row{"name": "BULK", "total": int64(80) << 40, "used": int64(30) << 40})
	create("mediapools", table.Row{"name": "BULK", "driveGroupId": "ds-BULK"})

	var client table.Row
	for i := range b.Tasks {
		if i%bulkTasksPerClient == 0 {
			name := fmt.Sprintf("client-%05d", i/bulkTasksPerClient)
			client = create("clients", table.Row{"name": name, "operSystem": "LINUX"})
		}

		group := fmt.Sprintf("group-%03d", i/bulkTasksPerGroup)
		create("tasks", table.Row{
			"name": bulkTask(i), "client": client["id"], "groupName": group,
			"source": "/srv", "sourceSize": bulkSourceSize,
		})

		if i%bulkTasksPerGroup == 0 {
			create("backupevents", table.Row{"object": group, "scheduleName": "NIGHT", "mediaPool": "BULK"})
		}
		if b.Nights > 0 {
			setTaskState(t, bulkTask(i), "SUCCESSFUL")
		}
	}

	for night := range b.Nights {
		if r := create("backups", bulkResult(last.AddDate(0, 0, night+1-b.Nights))).Clone(); r != nil {
			r["repeat"] = int64(b.Tasks)
			t.Put(t.Schema("backups"), r)
		}
	}

	return err
}

// bulkResult returns the row that stands for all results of a night.
func bulkResult(at time.Time) table.Row {
	const length = 10 * time.Minute

	task := "task-" + api.Counter(1)
	return table.Row{
		"savesetId":  "SF" + at.Format("20060102150405") + "000@nights" + api.Counter(1),
		"name":       task,
		"task":       task,
		"client":     "client-" + api.Counter(bulkTasksPerClient),
		"startTime":  at.UnixMilli(),
		"stopTime":   at.Add(length).UnixMilli(),
		"dataSize":   bulkSourceSize,
		"blocks":     bulkSourceSize / 1024,
		"throughput": bulkSourceSize / 1024 / int64(length.Seconds()),
		"mediaPool":  "BULK",
		"schedule":   "NIGHT",
		"msg":        finalMessage("SUCCESSFUL"),
	}
}

// bulkIndex returns the number of a task among those that a row stands for.
func bulkIndex(r table.Row, task any) (int, bool) {
	name, _ := task.(string)
	if r["repeat"] == nil {
		return 0, false
	}

	i, err := strconv.Atoi(strings.TrimPrefix(name, "task-"))
	return i, err == nil && i >= 0 && int64(i) < r.Int("repeat") && name == bulkTask(i)
}

// isResultOf reports whether a row is, or includes, a result of a task.
func isResultOf(r table.Row, task string) bool {
	_, included := bulkIndex(r, task)
	return included || r.Text("task") == task
}

// matchBulkTask lets the filter for one task find the rows that include it.
func matchBulkTask(_ *table.Tx, r table.Row, name string, want any) (known, ok bool, err error) {
	_, included := bulkIndex(r, want)
	return included && (name == "task" || name == "taskName"), true, nil
}

// expandBulk returns the element of a list for a shown row. task is the request's filter.
func expandBulk(r table.Row, shown map[string]any, task any) any {
	if r["repeat"] == nil {
		return shown
	}

	series := api.Series{Object: shown, Count: int(r.Int("repeat"))}
	if i, ok := bulkIndex(r, task); ok {
		series.First, series.Count = i, 1
	}

	return series
}
