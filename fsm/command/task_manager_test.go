package command_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
)

// withAgentBesideManager returns a grid in which b1 is on the machine of the manager, and b2 is elsewhere. The task
// "local" of a superuser runs on b1, and has the backup "of-manager".
func withAgentBesideManager(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.AddKeyedClient()
	for node, host := range map[string]string{"m1": "nas", "b1": "nas", "b2": "box", "s2": "box"} {
		env.MustApply("node:"+node,
			&fsm.ClaimNode{ID: node, Instance: node, Machine: fsm.Machine{ID: host, Host: host}})
	}

	env.MustApply("user:root", newTaskOn("local", "b1"), &command.CreateBackup{ID: "of-manager", Task: "local"})
	assignToB1(env, "of-manager")
	env.MustApply("node:b1", &command.FinishBackup{ID: "of-manager", Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: "snap",
		Stats:    fsm.Stats{Files: 1, Bytes: 1},
	}})

	return env
}

func assignToB1(env *fsmtest.Env, backup string) {
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       backup,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"vault"},
	})
}

func newTaskOn(name string, nodes ...string) *command.CreateTask {
	return &command.CreateTask{
		ID:     name,
		Name:   name,
		Client: "keyed",
		Source: fsm.Source{Paths: []string{"/" + name}},
		Nodes:  nodes,
	}
}

func TestManagersMachineNeedsClusterWrite(t *testing.T) {
	restore := func(node string, r fsm.Restore) *command.CreateJob {
		return &command.CreateJob{
			ID:      "back",
			Kind:    fsm.RestoreJob,
			Backup:  "of-manager",
			Node:    node,
			Restore: r,
		}
	}
	change := func(options fsm.TaskOptionsChange) *command.UpdateTask {
		return &command.UpdateTask{ID: "local", TaskOptionsChange: options}
	}

	for name, c := range map[string]struct {
		cmd     fsm.Command
		refused bool
	}{
		"a task there":         {newTaskOn("new", "b1"), true},
		"one node among two":   {newTaskOn("new", "b1", "b2"), true},
		"a task elsewhere":     {newTaskOn("new", "b2"), false},
		"a task anywhere":      {newTaskOn("new"), false},
		"another path":         {&command.UpdateTask{ID: "local", Source: &fsm.Source{Paths: []string{"/"}}}, true},
		"a hook":               {change(fsm.TaskOptionsChange{Pre: &[]string{"id"}}), true},
		"another user":         {change(fsm.TaskOptionsChange{User: new("bcm")}), true},
		"a check":              {change(fsm.TaskOptionsChange{DrillCheck: new("cat *")}), true},
		"its priority":         {change(fsm.TaskOptionsChange{Priority: new(int8(5))}), false},
		"a run":                {&command.CreateBackup{ID: "again", Task: "local"}, false},
		"a restore there":      {restore("b1", fsm.Restore{Origin: true}), true},
		"its files, elsewhere": {restore("b2", fsm.Restore{Target: "/tmp/x"}), true},
	} {
		t.Run(name, func(t *testing.T) {
			env := withAgentBesideManager(t)
			_, err := env.Try("user:adm", c.cmd)
			if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "cluster:write") {
				t.Fatalf("got %v, want a refusal for cluster:write: %v", err, c.refused)
			}
			if c.refused {
				env.MustApply("user:root", c.cmd)
			}
		})
	}
}

func TestOperatorsTasksAvoidManagers(t *testing.T) {
	env := withAgentBesideManager(t)
	runners := func(task string) []string {
		row, _ := env.View().Tasks.Get(task)
		return placement.RunnersOfTask(env.View(), row).IDs()
	}

	env.MustApply("user:root", &command.RemoveTask{ID: "local"})
	env.MustApply("user:op", newTaskOn("new"),
		&command.CreateBackup{ID: "once", Client: "keyed", Source: &fsm.Source{Paths: []string{"/etc"}}})

	once := placement.RunnersOfBackup(env.View(), env.Backup("once")).IDs()
	got := append(runners("new"), once...)
	if slices.Contains(got, "b1") || len(once) == 0 {
		t.Errorf("got the nodes %v, want others than b1", got)
	}

	env.MustApply("user:root", &command.UpdateTask{ID: "new", Nodes: &[]string{"b1"}})
	if got := runners("new"); !slices.Equal(got, []string{"b1"}) {
		t.Errorf("got the nodes %v, want the one that a superuser has chosen", got)
	}

	env.MustApply("user:root", &command.UpdateNode{ID: "m1", Labels: &map[string]string{fsm.TrialLabel: "true"}})
	env.MustApply("user:op", newTaskOn("trial", "b1"))
}
