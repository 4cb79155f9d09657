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
		{"", "user:op", task(nil), "", []string{"+ tasks/t9 client=c1, enabled=true, last_slot="}},
		{"with all", "user:op", task(func(c *command.CreateTask) {
			c.Client = "c2"
			c.Schedule = "nightly"
			c.Nodes = []string{"name-b1"}
			c.Level = fsm.Full
			c.Disabled = true
		}), "", []string{"+ tasks/t9 client=c2, enabled=false"}},
		{
			name: "paths are cleaned",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a//b/../c/"}}),
			code: "",
			want: []string{"+ tasks/t9"},
		},
		{"no client", "user:op", task(func(c *command.CreateTask) { c.Client = "x" }), fsm.Invalid, nil},
		{"no schedule", "user:op", task(func(c *command.CreateTask) { c.Schedule = "x" }), fsm.Invalid, nil},
		{
			name: "not a backup manager",
			by:   "user:op",
			cmd:  task(func(c *command.CreateTask) { c.Nodes = []string{"s1"} }),
			code: fsm.Invalid,
			want: nil,
		},
		{"level", "user:op", task(func(c *command.CreateTask) { c.Level = "some" }), fsm.Invalid, nil},
		{"retention", "user:op", task(func(c *command.CreateTask) { c.Retention.Daily = -1 }), fsm.Invalid, nil},
		{"name taken", "user:op", task(func(c *command.CreateTask) { c.Name = "db dump" }), fsm.Conflict, nil},
		{"no source", "user:op", source(fsm.Source{}), fsm.Invalid, nil},
		{
			name: "two sources",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a"}, Command: []string{"b"}, Name: "c"}),
			code: fsm.Invalid,
			want: nil,
		},
		{"a relative path", "user:op", source(fsm.Source{Paths: []string{"a"}}), fsm.Invalid, nil},
		{"paths that overlap", "user:op", source(fsm.Source{Paths: []string{"/a/b", "/a"}}), fsm.Invalid, nil},
		{"a command without a name", "user:op", source(fsm.Source{Command: []string{"b"}}), fsm.Invalid, nil},
		{"an empty command", "user:op", source(fsm.Source{Command: []string{""}, Name: "c"}), fsm.Invalid, nil},
		{
			name: "a script",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"a | b"}, Shell: true, Name: "c"}),
			code: "",
			want: []string{"+ tasks/t9"},
		},
		{
			name: "a script with arguments",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"a", "b"}, Shell: true, Name: "c"}),
			code: fsm.Invalid,
			want: nil,
		},
		{"a name with a path", "user:op", source(fsm.Source{Command: []string{"b"}, Name: "../c"}), fsm.Invalid, nil},
		{"without the right", "user:ru", task(nil), fsm.Denied, nil},

		{
			name: "",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Daily: 7}},
			code: "",
			want: []string{"~ tasks/t1 retention"},
		},
		{
			name: "another schedule begins with its next slot",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t2", Schedule: new("nightly")},
			code: "",
			want: []string{"~ tasks/t2 last_slot: 12:00:"},
		},
		{
			name: "no schedule",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Schedule: new("")},
			code: "",
			want: []string{"~ tasks/t1 last_slot: 12:00:"},
		},
		{
			name: "nodes",
			by:   "user:op",
			cmd:  &command.UpdateTask{ID: "t1", Nodes: &[]string{"b2", "b1"}},
			code: "",
			want: []string{"~ tasks/t1 nodes: <nil> → [b1 b2]"},
		},
		{"not a backup manager", "user:op", &command.UpdateTask{ID: "t1", Nodes: &[]string{"s1"}}, fsm.Invalid, nil},
		{"stale", "user:op", &command.UpdateTask{ID: "t1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.UpdateTask{ID: "x"}, fsm.NotFound, nil},

		{"", "user:op", &command.RemoveTask{ID: "t1"}, "", []string{"- tasks/t1"}},
		{"at work", "user:op", &command.RemoveTask{ID: "t3"}, fsm.Conflict, nil},
		{"stale", "user:op", &command.RemoveTask{ID: "t1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.RemoveTask{ID: "x"}, fsm.NotFound, nil},
	})

	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.RemoveNode{ID: "b2", Force: true})
	env.MustApply("user:op", &command.UpdateTask{ID: "t2", Enabled: new(false)}) // though its node is gone
}
