package sesamsim

import (
	"cmp"
	"hash/crc32"
	"time"

	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// startBackups starts a backup for each element of the body and returns the started backups.
func (s *Results) startBackups(c *api.Call, d *table.Schema) (any, error) {
	l, err := c.BodyList()
	if err != nil {
		return nil, err
	}
	if len(l) == 0 {
		return nil, apierror.BadRequest("backups: nothing to start")
	}

	return c.Change(func(t *table.Tx) (any, error) {
		out := []any{}
		for _, v := range l {
			body, ok := v.(map[string]any)
			if !ok {
				return nil, apierror.BadRequest("backups: the body must be a list of objects, not %s",
					table.Abbreviate(v))
			}

			r, err := s.startBackup(c, t, d, body)
			if err != nil {
				return nil, err
			}

			out = append(out, map[string]any{"savesetId": r["savesetId"], "taskName": r["task"], "state": r["state"]})
		}

		return out, nil
	})
}

func (s *Results) startBackup(c *api.Call, t *table.Tx, d *table.Schema, body map[string]any) (table.Row, error) {
	wanted := d.Member(body, "task")
	if wanted == nil {
		return nil, apierror.BadRequest("backups: taskName is required")
	}

	field := table.Field{Name: "taskName", RefersTo: "tasks"}
	task, err := field.Resolve(t, wanted)
	if err != nil {
		return nil, err
	}

	name := task.Text("name")
	if !c.User.CanSee(t, t.Schema("tasks"), task) {
		return nil, apierror.Forbidden("an access list forbids starting " + name)
	}

	pool, err := poolFor(t, name, d.Member(body, "mediaPool"))
	if err != nil {
		return nil, err
	}

	level := "FULL"
	if v := body["backupLevel"]; v != nil {
		level, _ = table.AsText(v)
		if both, ok := v.(map[string]any); ok {
			level, _ = table.AsText(both["cfdi"])
		}
	}

	if !s.config.Guesses.LenientStarts {
		if err := checkStart(t, task, level); err != nil {
			return nil, err
		}
	}

	return s.enqueue(t, plannedRun{
		task:  task,
		level: level,
		pool:  pool,
		at:    t.Now,
	})
}

// checkStart refuses the starts that no public client is known to send.
func checkStart(t *table.Tx, task table.Row, level string) error {
	name := task.Text("name")
	_, level, _ = parseLevel(level)

	switch {
	case !task.Bool("exec"):
		return apierror.BadRequest("backups: the task %s is disabled", name)
	case lacksFull(t, name, level):
		return apierror.BadRequest("backups: %s needs a successful FULL of the task %s", level, name)
	}

	return nil
}

// plannedRun is a backup that a client or a schedule asks for.
type plannedRun struct {
	task           table.Row
	level          string
	pool, schedule any // names, or nil
	at             time.Time
}

// enqueue stores the result of a new backup, with the times of its further steps.
func (s *Results) enqueue(t *table.Tx, run plannedRun) (table.Row, error) {
	d := t.Schema("backups")
	opts, volume := s.runner.get(), run.volume(t)
	active, length := run.at.Add(time.Duration(opts.QueueTime)), time.Duration(opts.RunTime)
	if run.schedule != nil && s.config.Branch != nil {
		length = time.Minute + time.Duration(volume/branchBytesPerSecond)*time.Second
	}

	r := table.Row{
		"id":          t.NextID(d.Name),
		"name":        run.task["name"],
		"task":        run.task["name"],
		"mediaPool":   run.pool,
		"schedule":    run.schedule,
		"state":       "IN_QUEUE",
		"backupLevel": run.level,
		"startTime":   run.at.UnixMilli(),
		"activeAt":    active.UnixMilli(),
		"endAt":       active.Add(length).UnixMilli(),
		"volume":      volume,
	}

	for i := range d.Fields {
		if f := &d.Fields[i]; r[f.Name] == nil {
			r[f.Name] = nil // every row has all members
		}
	}

	if err := t.Store(d, nil, r); err != nil {
		return nil, err
	}

	r = r.Clone() // chosen last, so that a refused start doesn't use up a final state
	if reason := s.obstacle(t, run.task); reason != "" {
		r["endState"], r["obstacle"] = "ERROR", "backup failed: "+reason
		r["volume"] = int64(0)
	} else {
		r["endState"], _ = longState(s.runner.nextFinalState())
	}

	t.Put(d, r)
	s.runner.scheduleStep(active.UnixMilli())

	return r, nil
}

// obstacle returns why a backup of a task must fail, "" if it can succeed.
func (s *Results) obstacle(t *table.Tx, task table.Row) string {
	if state := s.lacks().Licence.state(t); state != "ok" {
		return "the licence is " + state
	}
	if client := t.ByID("clients", task.Int("client")); client.Bool("refusesServer") {
		return "the host " + client.Text("name") + " does not admit the server " + s.config.Name
	}

	return ""
}

// volume returns the size of a backup. It varies by a few percent, so that a healthy task never
// seems to shrink.
func (run plannedRun) volume(t *table.Tx) int64 {
	hash := func(text string) int64 { return int64(crc32.ChecksumIEEE([]byte(text))) }

	size := run.task.Int("sourceSize")
	if run.task["sourceSize"] == nil {
		// The data belongs to the machine, so it has the same size for every server.
		data := machineData{t.ByID("clients", run.task.Int("client")).Text("name"), run.task.Text("source")}
		size = cmp.Or(branchSizes()[data], (30_000+hash(data.client+data.source)%20_000)<<20)
	}

	changed := size / 1000 * (10 + hash(run.at.UTC().String())%30)
	if _, level, _ := parseLevel(run.level); buildsOnFull(level) {
		return changed
	}

	return size + changed
}

// setSourceSize lets later backups continue at the size of a FULL that a client has stored.
func setSourceSize(t *table.Tx, result table.Row) {
	task := t.Get("tasks", result.Text("task")).Clone()
	if task != nil && isGoodFull(result) {
		task["sourceSize"] = result["dataSize"]
		t.Put(t.Schema("tasks"), task)
	}
}

// poolFor returns the requested media pool, or that of the task's event, or the first one.
func poolFor(t *table.Tx, task string, wanted any) (any, error) {
	if wanted != nil && wanted != "" {
		field := table.Field{Name: "mediaPoolName", RefersTo: "mediapools"}
		pool, err := field.Resolve(t, wanted)
		return pool["name"], err
	}

	for _, e := range t.All("backupevents") {
		if e.Text("object") == task && e["mediaPool"] != nil {
			return e["mediaPool"], nil
		}
	}

	for _, p := range t.All("mediapools") {
		return p["name"], nil
	}

	return nil, nil
}
