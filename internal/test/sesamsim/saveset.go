package sesamsim

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"bcm/internal/test/sesamsim/table"
)

// isBackup reports whether a result is a run of its task, rather than a part or a copy of one.
func isBackup(r table.Row) bool {
	isSubtask := r["subtaskFlag"] != nil && r["subtaskFlag"] != "0"
	return r["isBackup"] != int64(0) && !isSubtask && r.Text("copyFrom") == ""
}

func succeeded(r table.Row) bool { return r["state"] == "SUCCESSFUL" || r["state"] == "INFO" }

func isGoodFull(r table.Row) bool { return r["backupLevel"] == "FULL" && succeeded(r) && isBackup(r) }

func buildsOnFull(level string) bool { return level == "INCR" || level == "DIFF" }

// lacksFull reports whether a backup at a level needs a FULL that the task doesn't have.
func lacksFull(t *table.Tx, task, level string) bool {
	if !buildsOnFull(level) {
		return false
	}

	for r := range t.Rows("backups") {
		if isResultOf(r, task) && isGoodFull(r) {
			return false
		}
	}

	return true
}

// addSideResults adds the results of an ended run that are no backups. They are successful,
// newer than the run and, except for the copy, small, so that a client that counts them reaches a wrong verdict.
func addSideResults(t *table.Tx, run table.Row) {
	kinds := []table.Row{{"subtaskFlag": "1"}, {"isBackup": int64(0)}}
	if succeeded(run) {
		kinds = append(kinds, table.Row{"copyFrom": run["savesetId"]})
	}

	for _, kind := range kinds {
		r := run.Clone()
		maps.Copy(r, kind)
		r["id"], r["startTime"] = t.NextID("backups"), run["stopTime"]
		r["savesetId"] = savesetID(run.Text("backupLevel")[:1], time.UnixMilli(run.Int("stopTime")), r.Int("id"))
		r["state"], r["resultsSts"] = "SUCCESSFUL", "0"
		r["msg"] = finalMessage("SUCCESSFUL")
		if r["copyFrom"] == nil {
			r["dataSize"], r["blocks"] = int64(1024), int64(1)
		}

		t.Put(t.Schema("backups"), r)
	}
}

// dropResults deletes the results that match.
func dropResults(t *table.Tx, match func(table.Row) bool) {
	for r := range t.Rows("backups") {
		if match(r) {
			t.Drop(t.Schema("backups"), r)
		}
	}
}

// extendChain keeps the backups on which a new one builds for as long as that one.
func extendChain(t *table.Tx, newest table.Row) {
	if !buildsOnFull(newest.Text("backupLevel")) || !isBackup(newest) {
		return
	}

	var chain []table.Row
	for r := range t.Rows("backups") {
		if r["task"] == newest["task"] && r.Int("startTime") < newest.Int("startTime") && isBackup(r) && succeeded(r) {
			chain = append(chain, r)
		}
	}

	slices.SortFunc(chain, func(a, b table.Row) int { return cmp.Compare(b.Int("startTime"), a.Int("startTime")) })
	for _, r := range chain {
		if r["eol"] != nil && t.TimeOf(r["eol"]).Before(t.TimeOf(newest["eol"])) {
			r = r.Clone()
			r["eol"] = newest["eol"]
			t.Put(t.Schema("backups"), r)
		}
		if isGoodFull(r) {
			return
		}
	}
}

// dropExpired deletes the results whose retention has ended.
func dropExpired(t *table.Tx) {
	dropResults(t, func(r table.Row) bool { return r["eol"] != nil && t.TimeOf(r["eol"]).Before(t.Now) })
}

// deleteSavesetsAlong makes deletions cascade: from a client to its tasks, from a task to its
// results, and from a FULL to the backups that build on it.
func deleteSavesetsAlong(db *table.DB) {
	tasks := db.Schema("tasks")
	for i := range tasks.Fields {
		tasks.Fields[i].OnRemove = table.Cascade
	}

	removeRest := tasks.AfterRemove
	tasks.AfterRemove = func(t *table.Tx, task table.Row) error {
		dropResults(t, func(r table.Row) bool { return r["task"] == task["name"] })
		return removeRest(t, task)
	}

	db.Schema("backups").AfterRemove = func(t *table.Tx, r table.Row) error {
		if isGoodFull(r) {
			dropDependants(t, r)
		}
		return nil
	}
}

// dropDependants deletes the backups between a FULL and the next one.
func dropDependants(t *table.Tx, full table.Row) {
	follows := func(r table.Row) bool { return r["task"] == full["task"] && r.Int("startTime") > full.Int("startTime") }

	nextFull := int64(math.MaxInt64)
	for r := range t.Rows("backups") {
		if follows(r) && isGoodFull(r) {
			nextFull = min(nextFull, r.Int("startTime"))
		}
	}

	dropResults(t, func(r table.Row) bool {
		return follows(r) && r.Int("startTime") < nextFull && buildsOnFull(r.Text("backupLevel"))
	})
}
