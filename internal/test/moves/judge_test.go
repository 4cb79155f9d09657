package moves_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamgrid"
	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/table"
)

// The judge reads only the servers' own data, and the gains that the plans have named.

// records has the judge's knowledge of a history.
type records struct {
	clients  []string // bcm may change these
	original observation
	since    time.Time
	gains    []string
	notes    []string
	accepted []string // tasks whose first backup may be small
	isEdit   bool     // a person has asked for other schedules
	writes   int

	isUnjudged bool // the history has a judge of its own
}

// observation is the state of a server.
type observation struct {
	rows  map[string]table.Row // by "TABLE ID"
	tasks map[string]task
	sees  map[sight]bool
}

type sight struct{ person, object string }

type task struct {
	client, source string
	starts         []string // time, level and pool of each event that starts it
	week           []string // the backups that the server's own scheduler starts in a week
}

// follow takes the present state of some clients as the one that moves must preserve.
func (w *world) follow(s *server, clients ...string) {
	w.records = records{clients: clients, original: s.observe(), since: time.Now()}
}

// isFollowed takes the name of a client or a task.
func (w *world) isFollowed(name string) bool {
	client, _, _ := strings.Cut(name, "-")
	return slices.Contains(w.clients, client)
}

func (s *server) observe() observation {
	check(s.Advance(s.Now()))
	o := observation{make(map[string]table.Row), make(map[string]task), make(map[sight]bool)}

	s.change(func(t *table.Tx) {
		for kind := range strings.FieldsSeq("clients tasks locations schedules backupgroups backupevents backups") {
			for r := range t.Rows(kind) {
				o.rows[fmt.Sprint(kind, " ", r["id"])] = r
			}
		}

		for _, kind := range []string{"clients", "tasks"} {
			for r := range t.Rows(kind) {
				for name, who := range s.people {
					o.sees[sight{name, r.Text("name")}] = who.CanSee(t, t.Schema(kind), r)
				}
			}
		}

		weeks := weekOf(t)
		for r := range t.Rows("tasks") {
			client, name := t.ByID("clients", r.Int("client")), r.Text("name")
			o.tasks[name] = task{client.Text("name"), r.Text("source"), startsOf(t, r), weeks[name]}
		}
	})

	return o
}

// weekOf lets the schedules fire for a week, and returns the backups by task.
func weekOf(t *table.Tx) map[string][]string {
	monday, weeks := time.Date(2030, 1, 7, 0, 0, 0, 0, time.UTC), make(map[string][]string)
	for _, start := range sesamsim.StartsBetween(t, monday, monday.AddDate(0, 0, 7)) {
		text := fmt.Sprintf("%s %s %.4s", start.At.Format("Mon 15:04"), start.Level, start.Pool)
		weeks[start.Task] = append(weeks[start.Task], text)
	}

	for task, week := range weeks { // a group may repeat a task's own event
		slices.Sort(week)
		weeks[task] = slices.Compact(week)
	}

	return weeks
}

func startsOf(t *table.Tx, task table.Row) (all []string) {
	for e := range t.Rows("backupevents") {
		group, schedule := t.Get("backupgroups", e.Text("object")), t.Get("schedules", e.Text("scheduleName"))
		isOwn := !e.Bool("grpFlag") && e["object"] == task["name"]
		isMember := e.Bool("grpFlag") && group.Bool("exec") &&
			(task["groupName"] == group["name"] || slices.Contains(group.IDs("tasks"), task.Int("id")))

		if (isMember || isOwn) && task.Bool("exec") && e.Bool("exec") && schedule.Bool("exec") {
			level, _ := e["fdiType"].(body)
			all = append(all, fmt.Sprintf("%s %s %.4s", timeOf(schedule), level["cfdi"], e["mediaPool"]))
		}
	}

	slices.Sort(all)
	return all
}

func timeOf(schedule table.Row) string {
	return fmt.Sprint(strings.TrimPrefix(schedule.Text("pBase"), "P_"), " ", schedule.Int("startTime")/3_600_000)
}

func (w *world) judgeWrite(s *server, before, after observation) {
	w.writes++
	if w.isUnjudged {
		return
	}

	for key, r := range before.rows {
		isOwn := w.isFollowed(r.Text("name")) && !strings.HasPrefix(key, "backups ")
		w.expect(isOwn || reflect.DeepEqual(r, after.rows[key]), "%s has changed: %v", key, r["name"])

		if client, isSaveset := r["client"].(body); isSaveset {
			owner := fmt.Sprint("clients ", client["id"])
			w.expect(before.rows[owner] == nil || after.rows[owner] != nil, "a client with savesets was deleted")
			w.expect(before.tasks[r.Text("task")].client == after.tasks[r.Text("task")].client ||
				before.tasks[r.Text("task")].client == "", "a task with savesets was deleted")
		}
	}

	for one, sees := range after.sees {
		if !w.isFollowed(one.object) {
			w.expect(sees == before.sees[one], "access to another client has changed: %v", one)
		} else if sees && !before.sees[one] && !w.original.sees[one] && !w.isEdit {
			w.expect(w.isNamed(one.person), "gain %v on %s; the plans named %q", one, s.Name, w.gains)
		}
	}

	for name, now := range after.tasks {
		w.judgeTask(s, name, before.tasks[name], now)
	}
}

func (w *world) isNamed(person string) bool {
	return slices.ContainsFunc(w.gains, func(gain string) bool {
		return strings.HasPrefix(gain, "user "+person+" (") || slices.ContainsFunc(people[person], func(g any) bool {
			return strings.HasPrefix(gain, fmt.Sprint("the members of ", g, ","))
		})
	})
}

func (w *world) judgeTask(s *server, name string, before, now task) {
	isWhereItWas := now.client == before.client
	isOnItsClient := strings.HasPrefix(name, now.client+"-")
	w.expect(isWhereItWas || isOnItsClient, "%s has landed on the client %s", name, now.client)

	switch {
	case !w.isFollowed(name):
		w.expectSame("the other task "+name, now, before)
	case w.isEdit:
	case len(now.starts) > len(before.starts):
		w.expect(w.original.tasks[name].starts != nil, "the idle task %s is scheduled on %s", name, s.Name)
	case len(now.starts) < len(before.starts) && !w.isStray(name, fsm.Without(before.starts, now.starts)):
		hasTakenOver := func(other *server) bool {
			seemsAlive := other.diedAt.IsZero() || time.Since(other.diedAt) < sesamgrid.ReadInterval
			return other != s && seemsAlive && other.observe().tasks[name].starts != nil && w.fulls(other, name) > 0
		}
		w.expect(slices.ContainsFunc(slices.Collect(maps.Values(w.servers)), hasTakenOver),
			"%s stops on %s before another server has backed it up and scheduled it", name, s.Name)
	}
}

// isStray reports whether there is exactly one start, with a time or level that the task has never had.
func (w *world) isStray(task string, starts []string) bool {
	if len(starts) != 1 {
		return false
	}

	withoutPool := starts[0][:strings.LastIndex(starts[0], " ")+1]
	isAlike := func(start string) bool { return strings.HasPrefix(start, withoutPool) }

	return !slices.ContainsFunc(w.original.tasks[task].starts, isAlike)
}

// fulls counts the good full backups of a plausible size that a task has had since the history follows it.
func (w *world) fulls(s *server, task string) (n int) {
	for _, r := range s.Rows("backups") {
		isRun := r["subtaskFlag"] == nil && r["isBackup"] == nil && r["copyFrom"] == nil
		isNew := r.Int("startTime") >= w.since.Add(time.Duration(s.Lacks().Clock)).UnixMilli()
		isGood := r["backupLevel"] == "FULL" && r["state"] == "SUCCESSFUL"
		isPlausible := r.Int("dataSize") >= savesetBytes/2 || slices.Contains(w.accepted, task)
		if r["task"] == task && isRun && isNew && isGood && isPlausible {
			n++
		}
	}

	return n
}

// expectOnlyOn checks that one living server runs the tasks as they were, without doubles.
func (w *world) expectOnlyOn(target *server) {
	w.t.Helper()
	if target != w.a && target.named("tasks", oracleTask) != nil { // the preview has asked for that
		w.expectText(w.notes, sesamclient.DropOutsideStarts)
		target.startByCommand(oracleTask)
	}

	for _, s := range w.servers {
		now := s.observe()
		for name, want := range w.original.tasks {
			switch got := now.tasks[name]; {
			case !w.isFollowed(name):
			case s == target:
				if s != w.a || len(got.starts) != len(want.starts) { // a group may repeat a task's own event
					want.starts = slices.Compact(slices.Clone(want.starts))
				}
				w.expectSame(name+" on "+s.Name, got, want)
			case s.diedAt.IsZero():
				w.expect(got.starts == nil && got.week == nil, "%s still runs on %s", name, s.Name)
			}
		}
	}

	var all []string
	for _, r := range target.Rows("schedules") {
		all = append(all, timeOf(r))
	}
	for _, r := range target.Rows("backupevents") {
		all = append(all, fmt.Sprint(r["object"], r["scheduleName"], r["fdiType"], r["exec"]))
	}
	for _, r := range slices.Concat(target.Rows("clients"), target.Rows("locations")) {
		all = append(all, r.Text("name"))
	}

	slices.Sort(all)
	w.expect(len(slices.Compact(slices.Clone(all))) == len(all), "%s has doubles: %q", target.Name, all)
}

// expectMoved also checks that each running task has got one full backup, and that denials still hold.
func (w *world) expectMoved(target *server) {
	w.t.Helper()
	w.expectOnlyOn(target)
	for name, one := range w.original.tasks {
		if w.isFollowed(name) {
			w.expectSame("full backups of "+name, w.fulls(target, name), min(len(one.week), 1))
		}
	}

	now := target.observe()
	for _, person := range []string{"otto", "tina", "ada", "bert"} {
		one := sight{person, "erp"}
		w.expectSame(person+" sees erp", now.sees[one], w.original.sees[one])
	}
}
