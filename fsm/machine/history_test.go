package machine_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

func init() {
	addGoldenStep("history", func(env *fsmtest.Env) {
		addDiary(env)
		env.RunBackups("diary", fsm.Stats{Files: 20, Bytes: 2000, NewBytes: 300})
		env.MustApply("user:ru", &command.RecordDownload{ID: "diarya", Path: "/d", Form: "as zip"})
		env.MustApply("plan:schedule", &command.MissSlots{Task: "diary", Slots: []table.Time{env.Now}})
		env.MustApply("user:root", &command.RemoveTask{ID: "diary"},
			&command.UpdateClient{ID: "c-diary", Retired: new(true)},
			&command.PutReceiver{
				ID:   "auditor",
				New:  true,
				Name: "auditor",
				Type: fsm.EmailReceiver,
				To:   []string{"audit@example.org"},
				Rule: fsm.ReceiverRule{Severity: fsm.SeverityCritical, Zone: "UTC", Monthly: true},
			})

		env.MustApply("system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{{
			ID:       "monthly",
			Receiver: "auditor",
			Type:     fsm.ReportNotification,
			Month:    "2025-12",
		}}})
	})
}

// addDiary adds a client with the task "diary".
func addDiary(env *fsmtest.Env) {
	repository := fsm.NewRepository{ID: "r-diary", Password: []byte("sealed")}
	env.MustApply("user:root", &command.CreateClient{ID: "c-diary", Name: "pc-ben", Repository: repository},
		&command.CreateTask{
			ID:        "diary",
			Name:      "diary",
			Client:    "c-diary",
			Source:    fsm.Source{Paths: []string{"/home"}},
			Retention: fsm.Retention{Daily: 7, Weekly: 4},
		})
}

func withDiary(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	addDiary(env)

	return env
}

// sumOf adds up all days of a task or storage.
func sumOf(env *fsmtest.Env, subject string) (sum fsm.DayFigures) {
	for h := range env.View().History.All() {
		for _, day := range h.Days() {
			if h.Subject() == subject {
				sum.Add(day)
			}
		}
	}

	return sum
}

func TestHistoryFollowsResults(t *testing.T) {
	env := withDiary(t)
	env.RunBackups("diary", fsm.Stats{Files: 50, Bytes: 900, NewBytes: 800}, fsm.Stats{Bytes: 1, NewBytes: 1})

	want := fsm.DayFigures{Succeeded: 1, Suspicious: 1, Manual: 2}
	want.Seconds, want.NewBytes = 2, 801
	want.Bytes = 1

	for _, step := range []struct {
		cmd    fsm.Command
		change func()
	}{
		{&command.AcceptBackup{ID: "diaryb"}, func() { want.Suspicious, want.Succeeded = 0, 2 }},
		{&command.RecordDownload{ID: "diarya", Path: "/a"}, func() { want.Downloads++ }},
		{&command.DeleteBackup{ID: "diarya", Job: "forget"}, func() { want.Deleted++ }},
		{&command.CreateBackup{ID: "late", Task: "diary"}, func() {}},
		{&command.CancelBackup{ID: "late"}, func() { want.Cancelled, want.Manual = 1, 3 }},
	} {
		if got := sumOf(env, "diary"); got != want {
			t.Fatalf("before %T: got %+v, want %+v", step.cmd, got, want)
		}

		env.MustApply("user:root", step.cmd)
		step.change()
	}

	if got := sumOf(env, "diary"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}

	fsmtest.CheckInvariants(env)
}

func TestSlotsAreMissedOnce(t *testing.T) {
	env := withDiary(t)
	env.Now = env.Now.Add(3 * fsm.Day)
	missed := &command.MissSlots{Task: "diary", Slots: []table.Time{env.Now.Add(-2 * fsm.Day), env.Now.Add(-fsm.Day)}}

	env.Expect("plan:schedule", missed, "", "")
	env.Expect("plan:schedule", missed, fsm.Conflict, "is used")
	got := sumOf(env, "diary")
	if got.Due() != 2 || got.Missed != 2 {
		t.Errorf("got %+v, want two missed of two", got)
	}
}

func TestAuditRowsSayWhatHappened(t *testing.T) {
	env := withDiary(t)
	env.RunBackups("diary", fsm.Stats{Files: 50})

	restore := &command.CreateJob{ID: "back", Kind: fsm.RestoreJob, Backup: "diarya"}
	restore.Node, restore.Restore = "b1", fsm.Restore{Path: "/home", Only: []string{"ben"}, Target: "/srv/r"}

	for _, test := range []struct {
		cmd  fsm.Command
		want string
	}{
		{
			&command.UpdateTask{ID: "diary", Retention: &fsm.Retention{Daily: 1}},
			"retention: 7 daily, 4 weekly → 1 daily",
		},
		{&command.UpdateTask{ID: "diary", Schedule: new("nightly")}, "schedule: none → nightly"},
		{&command.UpdateClient{ID: "c-diary", Copies: new(2)}, "copies: 1 → 2"},
		{&command.UpdateUser{ID: "u-bu", Groups: &[]string{fsm.Auditors}}, "groups: Backup users → Auditors"},
		{&command.PutACL{Noun: "clients", Object: "pc-ben", Users: []string{"op"}}, "users: all → op"},
		{&command.ChangeSettings{RenewalPercent: new(50)}, "renewal.percent: 10 → 50"},
		{&command.RecordDownload{ID: "diarya", Path: "/home/report.ods"}, "/home/report.ods"},
		{restore, "restore to /srv/r on name-b1 of /home, only ben"},
	} {
		env.MustApply("user:root", test.cmd)
		if got := env.LastEvent().Detail; !strings.Contains(got, test.want) {
			t.Errorf("%T: got %q, want %q in it", test.cmd, got, test.want)
		}
	}

	if !env.View().Events.Matches(env.LastEvent(), "pc-ben") {
		t.Errorf("got %+v, want a search for the client to find the restore", env.LastEvent())
	}
}

// A task has a backup each night for a year, and keeps 14 days, 8 weeks and 12 months.
func TestHistoryIsSmall(t *testing.T) {
	env, r := withDiary(t), rand.New(rand.NewPCG(1, 1))
	size := func() (all, history int) {
		for h := range env.View().History.All() {
			if h.Subject() == "diary" {
				history += len(table.MustEncode(h))
			}
		}

		var snapshot bytes.Buffer
		for b := range env.View().Backups.By("task", "diary") {
			snapshot.Write(table.MustEncode(b))
		}

		return snapshot.Len(), history
	}

	id := func(day int) string { return fmt.Sprintf("%026d", day) }
	stats := fsm.Stats{Files: 200_000, Bytes: 50 << 30}
	for day := range 365 {
		stats.Bytes, stats.NewBytes = stats.Bytes+r.Int64N(200<<20), r.Int64N(1<<30)
		env.StartTask(id(day), "diary")
		env.Now = env.Now.Add(time.Duration(300+r.IntN(600)) * time.Second)
		outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "000000" + id(day), Stats: stats}
		env.MustApply("node:b1", &command.FinishBackup{ID: id(day), Attempt: 1, Outcome: outcome})
		env.Now = env.Now.Add(23*time.Hour + 50*time.Minute)
	}

	// 34 backups are kept, and the rows of deleted ones and of their jobs stay for 90 days.
	all, history := size()
	rows := all / 365 * (34 + 2*90)
	if t.Logf("the history has %d bytes, the rows of backups and jobs about %d", history, rows); history*10 > rows {
		t.Errorf("got %d bytes of history, want at most a tenth of %d", history, rows)
	}
}

// BenchmarkHistory measures what a year of history adds to a grid with 1,000 nightly tasks. Each has the rows
// of 110 backups: those of 90 days, and 20 older ones that its retention keeps. The state lacks the jobs of
// a real one. The time is that for recording one result.
func BenchmarkHistory(b *testing.B) {
	const tasks, daysWithRows, days = 1000, 110, 365

	empty, r := heap(), rand.New(rand.NewPCG(1, 1))
	env := fsmtest.Populated(b)
	addDiary(env)

	ids := make([]string, tasks)
	for i := range ids {
		ids[i] = randomID(r)
		source := fsm.Source{Paths: []string{"/home"}}
		env.MustApply("user:root", &command.CreateTask{
			ID:     ids[i],
			Name:   ids[i],
			Client: "c-diary",
			Source: source,
		})
	}

	stats := func() fsm.Stats {
		return fsm.Stats{Files: 200_000, Bytes: 50<<30 + r.Int64N(200<<20), NewBytes: r.Int64N(1 << 30)}
	}
	change := func(apply func(*fsm.Tx)) {
		index := env.View().Index + 1
		apply(env.State.Begin(index, 0, env.Now, ""))
		env.State.Publish(index, 0, env.Now)
	}
	record := func(tx *fsm.Tx, task string, at table.Time) {
		run := fsm.Run{Status: statusOf(r), StartedAt: at - table.Time(r.Int64N(1e12)), FinishedAt: at}
		tx.RecordResult(nil, &fsm.Backup{
			Task:     task,
			Run:      run,
			Storages: []string{"s1"},
			Stats:    stats(),
		})
	}

	began := env.Now
	for i := range tasks * daysWithRows {
		env.Now = max(env.Now, began.Add(time.Duration(i/tasks)*fsm.Day))
		id := randomID(r)
		env.MustApply("plan:schedule", &command.CreateBackup{ID: id, Task: ids[i%tasks]})
		env.MustApply("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"s1"},
		})
		outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "000000" + id, Stats: stats()}
		env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	}

	env.Log = nil
	for day := range days - daysWithRows {
		change(func(tx *fsm.Tx) {
			for _, task := range ids {
				record(tx, task, began.Add(-time.Duration(day+1)*fsm.Day))
			}
		})
	}

	for b.Loop() {
		change(func(tx *fsm.Tx) { record(tx, ids[r.IntN(tasks)], env.Now) })
	}

	sizes := func() (memory, snapshot float64) {
		change(func(*fsm.Tx) {}) // so that nothing refers to the rows before the last change
		n := new(counter)
		if err := env.View().WriteSnapshot(n); err != nil {
			b.Fatal(err)
		}

		return float64(heap() - empty), float64(*n)
	}

	memory, snapshot := sizes()
	change(func(tx *fsm.Tx) {
		for _, h := range slices.Collect(tx.History.All()) {
			fsm.Drop(tx, tx.History, h.ID)
		}
	})

	memoryWithout, snapshotWithout := sizes()
	b.ReportMetric(100*(memory/memoryWithout-1), "%-more-memory")
	b.ReportMetric(100*(snapshot/snapshotWithout-1), "%-larger-snapshot")
	b.ReportMetric((memory-memoryWithout)/(1<<20), "MiB")
	runtime.KeepAlive(env)
}
