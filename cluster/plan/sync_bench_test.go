package plan_test

import (
	"fmt"
	"slices"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// BenchmarkNewUser measures the plans and commands that bring one more user to 50 servers with 200 users.
func BenchmarkNewUser(b *testing.B) {
	env := fsmtest.WithServer(b)
	for i := range 50 {
		id := fmt.Sprint("branch-", i)
		env.MustApply("user:root", &command.AddServer{
			ID:          id,
			Name:        id,
			Address:     "https://" + id + ":11401",
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: fsmtest.Fingerprint,
		})
		env.MustApply("plan:sync", &command.AssignMonitor{ID: id, To: "m1"})
		env.MustApply("node:m1", &command.ObserveServer{ID: id, Release: "5.2.0.3"})
		env.MustApply("user:root", &command.UpdateServer{ID: id, Mode: new(fsm.Managed)})
	}

	addUser := func() {
		id := fmt.Sprint("user-", env.View().Users.Len())
		env.MustApply("user:root", &command.CreateUser{
			ID:       id,
			Name:     id,
			Password: "hash",
			Secret:   []byte("sealed"),
		})
	}
	for range 200 {
		addUser()
	}

	syncAllServers(env)
	b.ReportAllocs()
	for b.Loop() {
		addUser()
		if orders := syncAllServers(env); orders != 50 {
			b.Fatalf("got %d orders, want one for each server", orders)
		}
	}
}

// syncAllServers carries out orders until none is left. The plan runs after each one, which is the worst case.
func syncAllServers(env *fsmtest.Env) (orders int) {
	var assigned []string
	for {
		cmds, _ := plan.Sync(env.View(), env.Now.Time())
		cmds = slices.DeleteFunc(cmds, func(cmd fsm.Command) bool {
			_, isLate := cmd.(*command.MarkUnread) // each command advances the clock
			return isLate
		})

		for _, cmd := range cmds {
			env.MustApply("plan:sync", cmd)
			if assign, ok := cmd.(*command.AssignJob); ok {
				assigned = append(assigned, assign.ID)
			}
		}

		if orders < len(assigned) {
			j, _ := env.View().Jobs.Get(assigned[orders])
			reportAsDone(env, j)
			orders++
		} else if len(cmds) == 0 {
			return orders
		}
	}
}

func reportAsDone(env *fsmtest.Env, j *fsm.Job) {
	byKind := map[fsm.RemoteKind][]fsm.Observed{}
	for _, s := range j.Steps {
		byKind[s.Kind] = append(byKind[s.Kind], fsm.Observed{Name: s.Name, Remote: s.Remote, Facts: s.Facts})
	}

	for kind, objects := range byKind {
		env.MustApply("node:m1", &command.ObserveObjects{Server: j.Server, Kind: kind, Objects: objects})
	}

	env.MustApply("node:m1", &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}
