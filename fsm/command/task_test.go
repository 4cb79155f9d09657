package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestTaskCommands(t *testing.T) {
	task := func(change func(*command.CreateTask)) *command.CreateTask {
		c := &command.CreateTask{
			ID:     "t9",
			Name:   "new",
			Client: "web",
			Source: fsm.Source{Paths: []string{"/data"}},
		}
		if change != nil {
			change(c)
		}

		return c
	}

	source := func(s fsm.Source) *command.CreateTask {
		return task(func(c *command.CreateTask) { c.Source = s })
	}
	runCases(t, []commandCase{
		{
			by:   "user:op",
			cmd:  task(nil),
			want: []string{"+ tasks/t9 avoids_managers=true, client=c1, edit_index=44, enabled=true, last_slot="},
		},
		{
			name: "with all",
			by:   "user:op",
			cmd: task(func(c *command.CreateTask) {
				c.Client = "c2"
				c.Schedule = "nightly"
				c.Nodes = []string{"name-b1"}
				c.Level = fsm.Full
				c.Disabled = true
			}),
			want: []string{
				"+ history/2026-01/t9",
				"+ tasks/t9 avoids_managers=true, client=c2, edit_index=44, enabled=false",
			},
		},
		{
			name: "paths are cleaned",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a//b/../c/"}}),
			want: []string{"+ tasks/t9"},
		},
		{
			name: "no client",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Client = "x" }),
			code: fsm.Invalid,
		},
		{
			name: "no schedule",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Schedule = "x" }),
			code: fsm.Invalid,
		},
		{
			name: "not a backup manager",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Nodes = []string{"s1"} }),
			code: fsm.Invalid,
		},
		{
			name: "level",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Level = "some" }),
			code: fsm.Invalid,
		},
		{
			name: "retention",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Retention.Daily = -1 }),
			code: fsm.Invalid,
		},
		{
			name: "name taken",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Name = "db dump" }),
			code: fsm.Conflict,
		},
		{
			name: "no source",
			by:   "user:op",
			cmd:  source(fsm.Source{}),
			code: fsm.Invalid,
		},
		{
			name: "two sources",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a"}, Command: []string{"b"}, Name: "c"}),
			code: fsm.Invalid,
		},
		{
			name: "a relative path",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"a"}}),
			code: fsm.Invalid,
		},
		{
			name: "paths that overlap",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a/b", "/a"}}),
			code: fsm.Invalid,
		},
		{
			name: "a command without a name",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"b"}}),
			code: fsm.Invalid,
		},
		{
			name: "an empty command",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{""}, Name: "c"}),
			code: fsm.Invalid,
		},
		{
			name: "a script",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"a | b"}, Shell: true, Name: "c"}),
			want: []string{"+ tasks/t9"},
		},
		{
			name: "a script with arguments",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"a", "b"}, Shell: true, Name: "c"}),
			code: fsm.Invalid,
		},
		{
			name: "a name with a path",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"b"}, Name: "../c"}),
			code: fsm.Invalid,
		},
		{
			name: "without the right",
			by:   "user:ru",
			cmd:  task(nil),
			code: fsm.Denied,
		},

		{
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Daily: 7}},
			want: []string{"~ tasks/t1 change: <nil> → 5f3kuqzo, edit_index: 29 → 44, retention"},
		},
		{
			name: "another schedule begins with its next slot",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t2", Schedule: new("nightly")},
			want: []string{"~ tasks/t2 change: <nil> → 5f3kuqzo, edit_index: 30 → 44, last_slot: 12:00:"},
		},
		{
			name: "no schedule",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Schedule: new("")},
			want: []string{"~ tasks/t1 change: <nil> → 5f3kuqzo, edit_index: 29 → 44, last_slot: 12:00:"},
		},
		{
			name: "nodes",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Nodes: &[]string{"b2", "b1"}},
			want: []string{"~ tasks/t1 edit_index: 29 → 44, nodes: <nil> → [b1 b2]"},
		},
		{
			name: "not a backup manager",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Nodes: &[]string{"s1"}},
			code: fsm.Invalid,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "x"},
			code: fsm.NotFound,
		},

		{by: "user:op", cmd: &command.RemoveTask{ID: "t1"}, want: []string{"- tasks/t1", "+ tombstones/tasks/t1"}},
		{
			name: "at work",
			by:   "user:op",
			cmd:  &command.RemoveTask{ID: "t3"},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.RemoveTask{ID: "t1", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.RemoveTask{ID: "x"},
			code: fsm.NotFound,
		},
	})

	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.RemoveNode{ID: "b2", Force: true})
	env.MustApply("user:op", &command.UpdateTask{ID: "t2", Enabled: new(false)}) // though its node is gone
}
