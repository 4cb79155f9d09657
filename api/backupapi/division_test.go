package backupapi_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/backupapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// newDividingEnv returns a populated env with the backup managers n1, n3 and n4 and no running backup.
func newDividingEnv(t *testing.T) *resttest.Env {
	t.Helper()
	env := resttest.Populated(t)
	env.Admit(t, "n3", "backup-3", fsm.RoleBackupManager)
	env.Admit(t, "n4", "backup-4", fsm.RoleBackupManager)
	succeed(t, env, "b2")

	return env
}

func succeed(t *testing.T, env *resttest.Env, backup string) {
	t.Helper()
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      backup,
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: "snap-" + backup,
			Stats:    fsm.Stats{Files: 20, Bytes: 2000},
		},
	})
}

// addParts lets n1 divide a run into parts of 1,000 bytes.
func addParts(t *testing.T, env *resttest.Env, run string, names ...string) {
	t.Helper()
	coordinator := command.Coordinator{Run: run, Attempt: 1, Session: "s"}
	add := &command.AddParts{Coordinator: coordinator, Storage: "n2", Epoch: env.Current().Epoch()}
	for i, name := range names {
		add.Parts = append(add.Parts, fsm.PartWork{Number: i + 1, Name: name, Bytes: 1000})
	}

	env.Must(t, "node:n1", &command.ExplainDivision{Coordinator: coordinator, Text: "it is large"}, add)
}

// givePart assigns a queued part of the backup d1 to a node.
func givePart(t *testing.T, env *resttest.Env, number int, node string) {
	t.Helper()
	part, _ := env.Current().Parts.Get(fsm.PartID("d1", number))
	seen := command.SeenPart{
		Run:     "d1",
		Session: "s",
		Number:  number,
		Try:     part.Try,
	}

	env.Must(t, "plan:parts", &command.AssignPart{SeenPart: seen, Node: node})
}

// readerOrder returns a node's order to work on the parts of the backup d1.
func readerOrder(env *resttest.Env, node string) command.ReaderOrder {
	d, _ := env.Current().Divisions.Get("d1")
	return command.ReaderOrder{ID: d.ReaderID(node), Attempt: d.Reader(node).Attempt}
}

// endPart reports the result of a part of the backup d1.
func endPart(t *testing.T, env *resttest.Env, number int, result fsm.PartResult) {
	t.Helper()
	part, _ := env.Current().Parts.Get(fsm.PartID("d1", number))

	env.Must(t, "node:"+part.Node, &command.FinishPart{
		ReaderOrder: readerOrder(env, part.Node),
		Number:      number,
		Try:         part.Try,
		Result:      result,
	})
}

func completePart(took time.Duration) fsm.PartResult {
	return fsm.PartResult{
		End:    fsm.EndComplete,
		Took:   took,
		Amount: fsm.Amount{Files: 10, Bytes: 1000, NewBytes: 1 << 30},
	}
}

func division(t *testing.T, env *resttest.Env, path string) (out backupapi.Division) {
	t.Helper()
	rec := env.Ask(t, "GET", path+"/division", "")
	err := json.Unmarshal(rec.Body.Bytes(), &out)
	if err != nil || rec.Code != 200 {
		t.Fatalf("%s: got %d %s, want a division", path, rec.Code, rec.Body)
	}

	return out
}

func TestDivisionOfRunningBackup(t *testing.T) {
	env := newDividingEnv(t)
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"readers":3}`)
	env.StartBackup(t, "d1", "t1")
	addParts(t, env, "d1", "home", "projects", "video", "mail")

	givePart(t, env, 1, "n4")
	endPart(t, env, 1, fsm.PartResult{End: fsm.EndSourceMismatch, Failure: "the folder is empty"})
	givePart(t, env, 1, "n3")
	endPart(t, env, 1, completePart(10*time.Second))
	givePart(t, env, 2, "n3")
	endPart(t, env, 2, fsm.PartResult{End: fsm.EndFailed, Failure: "stale file handle"})
	givePart(t, env, 2, "n1")

	env.SetProgress([]fsm.Progress{{
		Run:     readerOrder(env, "n1").ID,
		Attempt: 1,
		Bytes:   250,
		Rate:    50,
	}})
	env.Tick(5 * time.Second)

	got := division(t, env, "/v1/backups/d1")
	counts := []int{got.Parts, got.PartsDone, got.PartsRunning, got.PartsRepeated}
	for want, part := range map[string]any{
		`[4,1,1,1]`:      counts,
		`"It is large."`: got.Reason,
		`3`:              got.RequestedReaders,

		`[{"node":"backup-4","reason":"the folder is empty"}]`:                            got.Refused,
		`[{"number":2,"name":"projects","node":"backup-3","reason":"stale file handle"}]`: got.Repeated,

		`[{"node":"backup-1","parts":0,"files":0,"bytes":250,"rate":50,"busy_seconds":5,` +
			`"current_part":{"number":2,"name":"projects","percent":25}},` +
			`{"node":"backup-3","parts":1,"files":10,"bytes":1000,"rate":100,"busy_seconds":10}]`: got.Readers,
	} {
		if got := resttest.JSONOf(t, part); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	const summary = `{"parts":4,"parts_done":1,"readers":2}`
	if got := resttest.JSONOf(t, env.Want(t, 200, "GET", "/v1/backups/d1", "")["division"]); got != summary {
		t.Errorf("got the summary %s, want %s", got, summary)
	}
	if _, jobs, _ := env.Page(t, "/v1/jobs"); jobs != 0 {
		t.Errorf("got %d jobs, want none for the parts of a backup", jobs)
	}
}

// The row of a backup stays the same when a part ends, so the event of its progress counts the parts.
func TestStreamCountsParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := newDividingEnv(t)
		env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"readers":2}`)
		env.StartBackup(t, "d1", "t1")
		addParts(t, env, "d1", "home", "projects")
		givePart(t, env, 1, "n3")
		env.SetProgress([]fsm.Progress{{Run: "d1", Attempt: 1, Phase: fsm.PhaseParts}})

		l := env.Listen(t, "?topics=backups")
		l.All()
		endPart(t, env, 1, completePart(time.Second))

		const want = `{"parts":2,"parts_done":1,"readers":1}`
		events, names := l.All()
		if names != "progress d1" || resttest.JSONOf(t, events[len(events)-1].Data["division"]) != want {
			t.Errorf("got the events %v, want only the progress of d1 with %s", events, want)
		}

		l.Close()
		<-l.Done
	})
}

func TestFurtherReaderOfDividedBackup(t *testing.T) {
	for _, c := range []struct {
		name, options string
		serial        time.Duration
		minutes       []time.Duration // of the parts; n1 and n3 take turns
		drain         bool            // the third backup manager
		text, command string
	}{
		{
			name:    "even parts",
			options: `{"readers":2}`,
			minutes: []time.Duration{30, 30, 30, 30},
			text:    "At best, it would save 20m0s of 1h0m0s, if the file server and the storage keep up.",
			command: "bcm task update files --readers 3",
		},
		{
			name:    "one part for each reader",
			options: `{"readers":2}`,
			minutes: []time.Duration{60, 60},
			text:    "At best, it would save 20m0s of 1h0m0s, if the file server and the storage keep up.",
			command: "bcm task update files --readers 3",
		},
		{
			name:    "one huge and one small part",
			options: `{"readers":2}`,
			minutes: []time.Duration{60, 20},
			text:    "Little: the longest part alone took 1h0m0s of 1h0m0s.",
		},
		{
			name:    "no spare node",
			options: `{"readers":2}`,
			minutes: []time.Duration{30, 30, 30, 30},
			drain:   true,
			text:    "keep up. No other backup manager could be a reader now.",
		},
		{
			name:    "allowed but unused",
			options: `{"readers":"auto","max_reads":16}`,
			minutes: []time.Duration{30, 30, 30, 30},
			text: "limit of 16 reads at once, so it may have to be raised too. " +
				"Up to 4 readers are allowed already, but only 2 got parts.",
		},
		{
			name:    "one huge part",
			options: `{"readers":2}`,
			minutes: []time.Duration{59, 30, 1, 20},
			text:    "Little: the longest part alone took 59m0s of 1h0m0s.",
		},
		{
			name:    "idle readers",
			options: `{"readers":2}`,
			minutes: []time.Duration{30, 3, 30, 3},
			text:    "Little: the readers were idle for 45% of the time in parts.",
		},
		{
			name:    "long join",
			options: `{"readers":2}`,
			serial:  9 * time.Hour,
			minutes: []time.Duration{30, 30, 30, 30},
			text:    "Little: one node worked alone before and after the parts, for 90% of the time.",
		},
		{
			name:    "bandwidth reached",
			options: `{"readers":2,"bandwidth":[{"rate":1200000}]}`,
			minutes: []time.Duration{30, 30, 30, 30},
			text:    "Nothing: the readers together already reach the task's bandwidth limit.",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := newDividingEnv(t)
			env.Want(t, 200, "PATCH", "/v1/tasks/files", c.options)
			env.StartBackup(t, "d1", "t1")
			addParts(t, env, "d1", []string{"a", "b", "c", "d"}[:len(c.minutes)]...)
			env.Tick(time.Hour)

			for i, minutes := range c.minutes {
				givePart(t, env, i+1, []string{"n1", "n3"}[i%2])
				endPart(t, env, i+1, completePart(minutes*time.Minute))
			}

			env.Tick(c.serial)
			succeed(t, env, "d1")
			if c.drain {
				env.Want(t, 200, "PATCH", "/v1/nodes/backup-4", `{"mode":"maintenance"}`)
			}

			got := division(t, env, "/v1/backups/d1").FurtherReader
			recommended := c.command != ""
			if !strings.HasSuffix(got.Text, c.text) || got.Command != c.command || got.Recommended != recommended {
				t.Errorf("got %+v, want a text that ends with %q and the command %q", got, c.text, c.command)
			}
		})
	}
}

func TestFurtherReaderOfUndividedBackup(t *testing.T) {
	const share = "3 backup managers could share this source, if each has it mounted at the same path."

	for took, want := range map[time.Duration]backupapi.FurtherReader{
		20 * time.Second: {
			Text:    share + " This backup took only 20s, so the gain would be small.",
			Command: "bcm task update files --readers auto",
		},
		time.Hour: {Text: share, Recommended: true, Command: "bcm task update files --readers 3"},
	} {
		env := newDividingEnv(t)
		env.StartBackup(t, "d1", "t1")
		env.Tick(took)
		succeed(t, env, "d1")

		got := division(t, env, "/v1/backups/d1")
		if got.Divided || got.Reason == "" || got.FurtherReader != want {
			t.Errorf("after %s: got %+v, want an undivided backup with a reason and %+v", took, got, want)
		}
	}
}

func TestReadersInRequests(t *testing.T) {
	env := newDividingEnv(t)

	for given, want := range map[string]string{`4`: `4`, `"4"`: `4`, `"auto"`: `"auto"`, `64`: `64`, `1`: `1`} {
		task := env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"readers":`+given+`}`)
		if got := resttest.JSONOf(t, task["readers"]); got != want {
			t.Errorf("task with %s: got %s, want %s", given, got, want)
		}
	}

	requests := map[string]string{
		"POST /v1/backups/b1/verify":       `{"readers":%s}`,
		"POST /v1/repositories/r1/verify":  `{"readers":%s}`,
		"POST /v1/backups/b1/restore":      `{"readers":%s,"node":"backup-1","target":"/mnt/a"}`,
		"POST /v1/repositories/r1/restore": `{"readers":%s,"node":"backup-1","target":"/mnt/b","snapshot":"snap-1"}`,
	}
	for request, body := range requests {
		job := env.Want(t, 202, "POST", strings.TrimPrefix(request, "POST "), fmt.Sprintf(body, `"auto"`))
		if job["readers"] != "auto" {
			t.Errorf("%s: got the readers %v, want auto", request, job["readers"])
		}
	}

	requests["PATCH /v1/tasks/files"] = `{"readers":%s}`
	requests["POST /v1/tasks"] = `{"readers":%s,"name":"new","client":"c1","source":{"paths":["/srv"]}}`
	index := env.Current().Index

	for request, body := range requests {
		method, path, _ := strings.Cut(request, " ")
		for _, bad := range strings.Fields(`0 -1 65 2.5 1e99 "" "many" "-1" true [2] {}`) {
			rec := env.Ask(t, method, path, fmt.Sprintf(body, bad))
			if rec.Code != 422 || !strings.Contains(resttest.ProblemIn(t, rec).Detail, `from 1 to 64, or "auto"`) {
				t.Errorf("%s with %s: got %d %s, want 422 with the valid values", request, bad, rec.Code, rec.Body)
			}
		}
	}

	if got := env.Current().Index; got != index {
		t.Errorf("got the index %d after bad requests, want %d", got, index)
	}
}

func TestReadersAreRefusedWhereTheyCannotApply(t *testing.T) {
	env := newDividingEnv(t)
	joining := resttest.NewNewcomer(t, env.Enrol(t, "laptop", "{}")["token"].(string), "n9", fsm.RoleClient)
	env.Want(t, 200, "POST", "/v1/join", joining.Body(t), "Authorization", "")

	const dump = `"source":{"command":["pg_dump"],"name":"db.sql"}`
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"db","client":"c1","readers":1,`+dump+`}`)
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"readers":2}`)

	for _, c := range []struct{ method, path, body, want string }{
		{"POST", "/v1/tasks", `{"name":"x","client":"c1","readers":2,` + dump + `}`, "is a command"},
		{"PATCH", "/v1/tasks/db", `{"readers":"auto"}`, "is a command"},
		{"PATCH", "/v1/tasks/files", `{` + dump + `}`, "is a command"},
		{"POST", "/v1/tasks", `{"name":"x","client":"laptop","readers":2,"source":{"paths":["/a"]}}`, "own agent"},
		{"POST", "/v1/repositories/r1/restore", `{"snapshot":"s","node":"n9","target":"/a","readers":2}`, "own agent"},
	} {
		rec := env.Ask(t, c.method, c.path, c.body)
		if rec.Code != 422 || !strings.Contains(rec.Body.String(), c.want) {
			t.Errorf("%s %s: got %d %s, want 422 with %q", c.path, c.body, rec.Code, rec.Body, c.want)
		}
	}

	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"readers":1,`+dump+`}`)
}

// The parts of a repository's verification may be named after files of any task in the repository.
func TestDivisionOfSharedRepositoryIsHidden(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	env.Admit(t, "reader", "reader", fsm.RoleBackupManager)

	env.Must(t, "user:admin", &command.CreateJob{
		ID:         "divided",
		Kind:       fsm.VerifyJob,
		Repository: "open",
		Readers:    2,
	})
	env.Must(t, "plan:place", &command.AssignJob{ID: "divided", From: fsm.Queued, Node: "n1"})
	addParts(t, env.Env, "divided", "srv/"+resttest.Hush)

	if got := division(t, env.Env, "/v1/jobs/divided"); got.Parts != 1 {
		t.Errorf("got %+v as the administrator, want one part", got)
	}

	env.Want(t, 200, "GET", "/v1/jobs/divided", "", "Authorization", env.Outsiders["olga"])
	env.Want(t, 403, "GET", "/v1/jobs/divided/division", "", "Authorization", env.Outsiders["olga"])
}
