package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestGroupCommands(t *testing.T) {
	runCases(t, []commandCase{
		{
			by: "user:adm",
			cmd: &command.CreateGroup{
				ID:     "g9",
				Name:   "g",
				Rank:   80,
				Rights: []fsm.Right{fsm.NodesRead},
			},
			want: []string{"+ groups/g9 name=g"},
		},
		{
			name: "above one's rank",
			by:   "user:adm",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rank: 81},
			code: fsm.Denied,
		},
		{
			name: "a right one lacks",
			by:   "user:adm",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rights: []fsm.Right{fsm.ClusterWrite}},
			code: fsm.Denied,
		},
		{
			name: "everything",
			by:   "user:adm",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rights: []fsm.Right{fsm.AllRights}},
			code: fsm.Denied,
		},
		{
			name: "unknown right",
			by:   "user:root",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rights: []fsm.Right{"fly"}},
			code: fsm.Invalid,
		},
		{
			name: "rank out of bounds",
			by:   "user:root",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rank: 101},
			code: fsm.Invalid,
		},
		{
			name: "name taken",
			by:   "user:root",
			cmd:  &command.CreateGroup{ID: "g9", Name: "Operators"},
			code: fsm.Conflict,
		},
		{
			name: "without the right",
			by:   "user:op",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g"},
			code: fsm.Denied,
		},

		{
			name: "rights",
			by:   "user:adm",
			cmd:  &command.UpdateGroup{ID: "g-night", Rights: &[]fsm.Right{fsm.DataRead}},
			want: []string{"~ groups/g-night rights"},
		},
		{
			name: "predefined",
			by:   "user:root",
			cmd:  &command.UpdateGroup{ID: "operators", Rank: new(1)},
			code: fsm.Conflict,
		},
		{
			name: "a right one lacks",
			by:   "user:adm",
			cmd:  &command.UpdateGroup{ID: "g-night", Rights: &[]fsm.Right{fsm.ClusterWrite}},
			code: fsm.Denied,
		},
		{
			name: "stale",
			by:   "user:root",
			cmd:  &command.UpdateGroup{ID: "g-night", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:root",
			cmd:  &command.UpdateGroup{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "with members",
			by:   "user:root",
			cmd:  &command.RemoveGroup{ID: "g-night"},
			code: fsm.Conflict,
		},
		{
			name: "predefined",
			by:   "user:root",
			cmd:  &command.RemoveGroup{ID: "auditors"},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:root",
			cmd:  &command.RemoveGroup{ID: "g-night", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:root",
			cmd:  &command.RemoveGroup{ID: "x"},
			code: fsm.NotFound,
		},
	})

	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.RemoveUser{ID: "u-night"}, &command.RemoveGroup{ID: "g-night"})
	if _, ok := env.View().Groups.Get("g-night"); ok {
		t.Error("a group without members stays")
	}
}
