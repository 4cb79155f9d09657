package machine_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("summaries of a server's results", func(env *fsmtest.Env) {
		addSummarisedServer(env)
		observeRuns(env, fsm.RunSummary{
			FirstAt:         1,
			GoodAt:          3,
			LastAt:          4,
			Last:            fsm.Failed,
			UnfinishedSince: 5,
			FutureAt:        6,
			Failure:         fsm.RunFailure{Status: fsm.Failed, At: 4, Message: "no medium"},
			Full: fsm.FullRun{
				At:         3,
				Saveset:    "SF1",
				Bytes:      1,
				ShrunkAt:   2,
				UsualBytes: 900,
			},
			Months: []fsm.MonthRuns{{
				Month:   "2026-01",
				Runs:    4,
				Good:    2,
				Warning: 1,
			}},
		}, fsm.DayFigures{Succeeded: 1}, fsm.DayFigures{Failed: 2})

		task := fsm.RemoteObjectID("runs", fsm.ServerTask, "erp-all")
		env.MustApply("user:root",
			&command.AnnotateRemote{ID: task, MaxAge: new(8 * fsm.Day)},
			&command.AnnotateRemote{ID: task, Accept: "SF1"},
			&command.AnnotateRemote{ID: fsm.RemoteObjectID("runs", fsm.ServerClient, "erp"), Retired: new(true)})
	})
}

func addSummarisedServer(env *fsmtest.Env) {
	env.MustApply("user:root", &command.AddServer{
		ID:          "runs",
		Name:        "runs",
		Address:     "https://runs:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: fsmtest.Fingerprint,
	})
	env.MustApply("plan:sync", &command.AssignMonitor{ID: "runs", To: "m1"})

	observe := func(kind fsm.RemoteKind, o fsm.Observed) {
		env.MustApply("node:m1", &command.ObserveObjects{Server: "runs", Kind: kind, Objects: []fsm.Observed{o}})
	}
	observe(fsm.ServerClient, fsm.Observed{Name: "erp"})
	observe(fsm.ServerTask, fsm.Observed{Name: "erp-all", Parent: "erp"})
	observe(fsm.ServerSchedule, fsm.Observed{Name: "MONTH", Period: 31 * fsm.Day})
	observe(fsm.ServerDatastore, fsm.Observed{Name: "DISK", Used: 5, Total: 9})
}

// observeRuns reports a summary and the days of this month, and returns what the state has then.
func observeRuns(env *fsmtest.Env, runs fsm.RunSummary, days ...fsm.DayFigures) (fsm.RunSummary, []fsm.DayFigures) {
	month := env.Now.Time().Format(fsm.MonthLayout)
	env.MustApply("node:m1", &command.ObserveRuns{
		Server:   "runs",
		Tasks:    []command.TaskRuns{{Task: "erp-all", Runs: runs}, {Task: "unknown"}},
		Months:   []fsm.ClientMonth{fsm.NewClientMonth("erp", month, days)},
		Complete: true,
		Age:      time.Minute,
	})

	task, _ := env.View().RemoteObject("runs", fsm.ServerTask, "erp-all")
	history, _ := env.View().History.Get(month + "/" + fsm.RemoteObjectID("runs", fsm.ServerClient, "erp"))
	return *task.Runs, history.Days()
}

func TestExpiredResultsEndNoProblem(t *testing.T) {
	env := fsmtest.WithServer(t)
	addSummarisedServer(env)

	want := fsm.RunSummary{
		FirstAt: 1,
		GoodAt:  3,
		LastAt:  3,
		Last:    fsm.Succeeded,
		Failure: fsm.RunFailure{Status: fsm.Failed, At: 4},
		Full: fsm.FullRun{
			At:         3,
			Bytes:      10,
			ShrunkAt:   2,
			UsualBytes: 900,
		},
		Months: []fsm.MonthRuns{{Month: "2025-12", Runs: 1}, {Month: "2026-01", Runs: 3}},
	}
	wantDays := []fsm.DayFigures{{Succeeded: 1}, {Suspicious: 2}, {Failed: 1}}
	observeRuns(env, want, wantDays...)

	left := fsm.RunSummary{
		FirstAt: 3,
		GoodAt:  3,
		LastAt:  3,
		Last:    fsm.Succeeded,
		Full:    fsm.FullRun{At: 3, Bytes: 10},
	}
	got, days := observeRuns(env, left, fsm.DayFigures{}, fsm.DayFigures{Succeeded: 1})
	if !reflect.DeepEqual(got, want) || !slices.Equal(days, wantDays) {
		t.Errorf("got %+v and %v, want %+v and %v", got, days, want, wantDays)
	}

	mended := fsm.RunSummary{
		GoodAt: 5,
		LastAt: 6,
		Last:   fsm.Cancelled,
		Full:   fsm.FullRun{At: 5, Bytes: 800},
	}
	got, _ = observeRuns(env, mended)
	if got.Failure.Status != "" || got.Full.IsSuspicious(0) {
		t.Errorf("after a good backup: got %+v", got)
	}
}
