package health_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func finishWithOmissions(all ...fsm.Omission) func(*testing.T, *resttest.Env) {
	return func(t *testing.T, env *resttest.Env) {
		env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{
			Status:      fsm.Warning,
			Snapshot:    "snap-2",
			Stats:       fsm.Stats{Files: 19, Bytes: 1900},
			AllWarnings: &fsm.PackedWarnings{Count: int64(len(all))},
			Omissions:   all,
		}})
	}
}

func omissionScenes() []scene {
	lacking := func(name string, all ...fsm.Omission) scene {
		return scene{name: name, kinds: []string{"data_incomplete"}, do: finishWithOmissions(all...)}
	}

	return []scene{
		lacking("a running database has its log elsewhere",
			fsm.Omission{Path: "/fast/wal", Kind: fsm.OutsideSource},
			fsm.Omission{Path: "/srv/data/pg", Kind: fsm.TornPostgreSQL}),
		lacking("a disk image is in use", fsm.Omission{Path: "/srv/data/guest.qcow2", Kind: fsm.TornFile}),
		lacking("a snapshot lacks a mount", fsm.Omission{Path: "/srv/data/mail", Kind: fsm.OutsideSource}),
		{name: "a database keeps much log", kinds: []string{"source_at_risk"}, do: finishWithRisk},
	}
}

func finishWithRisk(t *testing.T, env *resttest.Env) {
	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Warning,
		Snapshot: "snap-2",
		Stats:    fsm.Stats{Files: 19, Bytes: 1900},
		Cursor:   &fsm.Cursor{Kind: fsm.PostgresSource, Risk: "the slot holds half of the log that it may"},
	}})
}

// Format 14 stored a torn database without its kind.
func TestTornDataOfAnEarlierRelease(t *testing.T) {
	env := resttest.Migrated(t, 14, func(old *resttest.Env) {
		finishWithOmissions(fsm.Omission{Path: "/srv/data/app.db"})(t, old)
	})

	if got := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(got, "path: bcm backup log b2") {
		t.Errorf("got %s, want an alert that leads to the log", got)
	}
}
