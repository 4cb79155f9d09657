package command_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func withSizedTask(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.AddSizedTask()

	return env
}

// keptBy returns the ids of the backups that a retention keeps now.
func keptBy(env *fsmtest.Env, r fsm.Retention, newestFirst []*fsm.Backup) (ids []string) {
	for _, d := range fsm.ApplyRetention(r, newestFirst, time.UTC, env.Now) {
		if d.Keep {
			ids = append(ids, d.Backup.ID)
		}
	}

	return ids
}

func TestAcceptanceCoversTheSeriesAndKeepsIt(t *testing.T) {
	env := withSizedTask(t)
	unplug := func(s *fsm.Sizes) { s.Mounts = nil }
	env.FinishSized("day0", fsmtest.TwoShares())
	for day := 1; day <= 5; day++ {
		env.Now = env.Now.Add(fsm.Day)
		if b := env.FinishSized(fmt.Sprint("day", day), fsmtest.TwoShares(unplug)); b.Anomaly == "" {
			t.Fatalf("%s is not suspicious", b.ID)
		}
	}

	env.FinishSized("worse", fsmtest.TwoShares(unplug, fsmtest.EmptyB))
	env.MustApply("user:root", &command.AcceptBackup{ID: "day5"}, &command.AcceptBackup{ID: "day1"})
	env.FinishSized("normal", fsmtest.TwoShares(unplug))

	all := env.View().GoodBackups("sized")
	for _, b := range all {
		if (b.Anomaly != "") != (b.ID == "worse") {
			t.Errorf("%s has the anomaly %q", b.ID, b.Anomaly)
		}
	}

	if kept := keptBy(env, fsm.Retention{Last: 10, Daily: 30}, all); len(kept) != 8 {
		t.Errorf("got %v, want all eight", kept)
	}
}

func TestAcceptanceLastsWhileTheSameIsMissing(t *testing.T) {
	env := withSizedTask(t)
	env.FinishLacking("first", "sized", "/a/x")
	env.MustApply("user:root", &command.AcceptBackup{ID: "first"})

	for i, c := range []struct{ lacks, wantOpen string }{
		{"/a/x", ""}, {"/a/x /a/xy", "/a/xy"}, {"/a/x/below", ""}, {"/a", "/a"}, {"", ""}, {"/a/x", "/a/x"},
	} {
		b := env.FinishLacking(fmt.Sprint("next", i), "sized", strings.Fields(c.lacks)...)
		if _, open := b.Omissions.Split(); open.String() != c.wantOpen {
			t.Errorf("backup %d: got %q to accept, want %q", i, open, c.wantOpen)
		}
	}
}

func TestIncompleteBackupsPushOutNoneThatHasMore(t *testing.T) {
	for _, c := range []struct {
		retention fsm.Retention
		lacks     []string // one backup a day
		want      string
	}{
		{fsm.Retention{Last: 1}, []string{"", "", "/x", "/x", "/x"}, "4 1"},
		{fsm.Retention{Last: 1}, []string{"/y", "/y", "/x /y", "/x /y"}, "3 1"},
		{fsm.Retention{Last: 1}, []string{"/x/z", "/x/z", "/x", "/x"}, "3 1"},
		{fsm.Retention{Last: 1}, []string{"", "/y", "/x", "/y", "/x"}, "4 3 0"},
		{fsm.Retention{Last: 1}, []string{"", "/x", "/x", ""}, "3"},
	} {
		env := withSizedTask(t)
		for i, paths := range c.lacks {
			env.FinishLacking(fmt.Sprint(i), "sized", strings.Fields(paths)...)
			env.Now = env.Now.Add(fsm.Day)
		}

		if got := strings.Join(keptBy(env, c.retention, env.View().GoodBackups("sized")), " "); got != c.want {
			t.Errorf("%q: got %s, want %s", c.lacks, got, c.want)
		}
	}
}

var unreadPaths = []string{"/a", "/a/x", "/a/y", "/b"}

// finishAtRandom adds a backup that may be suspicious, lack something, or have a harmless warning.
func finishAtRandom(env *fsmtest.Env, r *rand.Rand, id string) {
	o := fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Stats: fsm.Stats{Files: 1000 >> (2 * max(0, r.IntN(6)-3))}}
	for _, path := range unreadPaths {
		if r.IntN(5) == 0 {
			o.Omissions = append(o.Omissions, fsm.Omission{Path: path})
		}
	}
	if len(o.Omissions) > 0 || r.IntN(2) == 0 {
		o.Status, o.Stats.Warnings = fsm.Warning, 1
	}

	env.StartTask(id, "sized")
	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: o})
	env.Now = env.Now.Add(time.Hour << r.IntN(10))
}

func TestDoubtsDeleteNothing(t *testing.T) {
	for seed := range uint64(150) {
		env, r := withSizedTask(t), rand.New(rand.NewPCG(seed, 0))
		rules := fsm.Retention{Last: 1 + r.IntN(3), Daily: r.IntN(4), Weekly: r.IntN(3)}
		rules.Monthly = r.IntN(3)

		for step := range 25 {
			finishAtRandom(env, r, fmt.Sprint("run", step))
			all := env.View().GoodBackups("sized")
			before := keptBy(env, rules, all)
			checkPathsSurvive(t, all, before)

			i := r.IntN(len(all))
			marked := *all[i]
			marked.Status, marked.Anomaly = fsm.Warning, "small"
			all[i] = &marked
			_, _ = env.Try("user:root", &command.AcceptBackup{ID: marked.ID}) // it may have nothing to accept

			afterMark, afterAcceptance := keptBy(env, rules, all), keptBy(env, rules, env.View().GoodBackups("sized"))
			for _, id := range before {
				if !slices.Contains(afterMark, id) || !slices.Contains(afterAcceptance, id) {
					t.Fatalf("seed %d: of %v, marking %s keeps %v, and accepting it %v",
						seed, before, marked.ID, afterMark, afterAcceptance)
				}
			}
		}
	}
}

// checkPathsSurvive checks that the newest backup with each path is kept.
func checkPathsSurvive(t *testing.T, newestFirst []*fsm.Backup, kept []string) {
	t.Helper()
	for _, path := range unreadPaths {
		i := slices.IndexFunc(newestFirst, func(b *fsm.Backup) bool {
			covers := func(o fsm.Omission) bool { return strings.HasPrefix(path, o.Path) }
			return !slices.ContainsFunc(b.Omissions, covers)
		})
		if i >= 0 && !slices.Contains(kept, newestFirst[i].ID) {
			t.Fatalf("%s is the newest with %s, but only %v stay", newestFirst[i].ID, path, kept)
		}
	}
}

func TestManyOmissionsAreSummedUp(t *testing.T) {
	unread := []string{"/a/accounts"}
	for i := range 500 {
		unread = append(unread, fmt.Sprint("/b/mail/", i))
	}

	got := withSizedTask(t).FinishLacking("many", "sized", unread...).Omissions.String()
	if want := "/a/accounts, 500 items of /b/mail"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExactRestoreNeedsAnAcceptedBackup(t *testing.T) {
	env := withSizedTask(t)
	env.FinishSized("mounted", fsmtest.TwoShares())
	env.FinishSized("unmounted", fsmtest.TwoShares(fsmtest.EmptyB))

	restore := &command.CreateJob{ID: "exact", Kind: fsm.RestoreJob, Backup: "unmounted"}
	restore.Restore = fsm.Restore{Path: "/", Origin: true, Exact: true}
	restore.Restore.Overwrite = fsm.Always

	env.Expect("user:root", restore, fsm.Conflict, "suspicious")
	env.MustApply("user:root", &command.AcceptBackup{ID: "unmounted"}, restore)
}
