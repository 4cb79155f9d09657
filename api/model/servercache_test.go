package model_test

import (
	"slices"
	"testing"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestCachedObjectsFollowTheView(t *testing.T) {
	env, task := fsmtest.WithTwoServers(t), fsm.ServerTask
	derives := func(v *fsm.View) (derived bool) {
		t.Helper()
		got := model.CachedObjects(v, "v1", []fsm.RemoteKind{task}, 0, func(rows []*fsm.RemoteObject) any {
			derived = true
			return rows
		})
		if want := slices.Collect(model.ObjectsOf(v, "v1", task)); !slices.Equal(got.([]*fsm.RemoteObject), want) {
			t.Errorf("index %d: got %v, want %v", v.Index, got, want)
		}

		return derived
	}

	for _, report := range []command.ObserveObjects{
		{Server: "v1", Kind: task, Objects: []fsm.Observed{{Name: "a"}, {Name: "b"}}},
		{Server: "v1", Kind: task, Objects: []fsm.Observed{{Name: "a", State: "failed"}}},
		{Server: "v2", Kind: task, Objects: []fsm.Observed{{Name: "a"}}},
		{Server: "v1", Kind: fsm.ServerUser, Gone: []string{"local"}},
		{Server: "v1", Kind: task, Gone: []string{"b"}},
	} {
		before := env.View()
		env.MustApply("node:m1", &report)

		for _, v := range []*fsm.View{env.View(), before, env.View()} {
			if got := derives(v); got != (report.Server == "v1" && report.Kind == task) {
				t.Errorf("%+v: derived again: %t", report, got)
			}
		}
	}
}
