package dispatch_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// Jobs read from the storage that they name, otherwise from any storage with the data, those that
// are online first.
func TestOrdersOfJobs(t *testing.T) {
	env := maintenanceEnv(t)
	storages := func(node, id string) (names []string) {
		for _, o := range dispatch.Orders(env.View(), node).Items {
			if o.ID == id {
				for _, p := range o.Repository.Storages {
					names = append(names, p.ID)
				}
			}
		}

		return names
	}

	env.MustApply(
		"plan:maintain",
		&command.CreateJob{
			ID:         "c1",
			Kind:       fsm.CopyJob,
			Repository: "r2",
			Storage:    "s1",
			Node:       "s2",
		},
		&command.CreateJob{
			ID:         "s1",
			Kind:       fsm.ScrubJob,
			Repository: "r2",
			Node:       "s1",
		},
		&command.CreateJob{
			ID:         "v2",
			Kind:       fsm.VerifyJob,
			Repository: "r2",
			Storage:    "s2",
		},
	)

	env.MustApply(
		"plan:place",
		&command.AssignJob{ID: "c1", From: fsm.Queued, Node: "s2"},
		&command.AssignJob{ID: "s1", From: fsm.Queued, Node: "s1"},
		&command.AssignJob{ID: "v2", From: fsm.Queued, Node: "b1"},
	)

	for _, c := range []struct {
		node, id string
		want     []string
	}{
		{"b2", "r0", []string{"s1"}},
		{"s2", "c1", []string{"s1"}},
		{"s1", "s1", []string{"s1"}},
		{"b1", "v2", []string{"s2"}},
	} {
		if got := storages(c.node, c.id); !slices.Equal(got, c.want) {
			t.Errorf("%s on %s reads %v, not %v", c.id, c.node, got, c.want)
		}
	}

	for _, o := range dispatch.Orders(env.View(), "s2").Items {
		if o.ID == "c1" && (o.Role != fsm.RoleStorage || o.Repository.Sealed != nil) {
			t.Errorf("the order of a storage: %+v", o)
		}
	}

	s1, _ := env.View().Nodes.Get("s1")
	grants := dispatch.Grants(env.View(), s1)
	if !slices.ContainsFunc(grants, func(g fsm.Grant) bool {
		return g.Peer == "s2" && slices.Equal(g.May, []fsm.Permission{fsm.MayRead})
	}) {
		t.Errorf("s2 has no right to read the source of its copy: %v", grants)
	}

	copied := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 1}}
	env.MustApply(
		"node:s2",
		&command.StartJob{ID: "c1", Attempt: 1},
		&command.FinishJob{ID: "c1", Attempt: 1, Outcome: copied},
	)

	env.MustApply("plan:members", &command.MarkNode{ID: "s1", From: fsm.Online, To: fsm.Offline})

	if got := storages("b2", "r0"); !slices.Equal(got, []string{"s2", "s1"}) {
		t.Errorf("with s1 offline it reads %v", got)
	}
}
