package health_test

import (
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
