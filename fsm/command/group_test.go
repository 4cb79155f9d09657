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
			name: "",
			by:   "user:adm",
			cmd: &command.CreateGroup{
				ID:     "g9",
				Name:   "g",
				Rank:   80,
				Rights: []fsm.Right{fsm.NodesRead},
			},
			code: "",
			want: []string{"+ groups/g9 name=g"},
		},
		{"above one's rank", "user:adm", &command.CreateGroup{ID: "g9", Name: "g", Rank: 81}, fsm.Denied, nil},
		{
			name: "a right one lacks",
			by:   "user:adm",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rights: []fsm.Right{fsm.ClusterWrite}},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "everything",
			by:   "user:adm",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rights: []fsm.Right{fsm.AllRights}},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "unknown right",
			by:   "user:root",
			cmd:  &command.CreateGroup{ID: "g9", Name: "g", Rights: []fsm.Right{"fly"}},
			code: fsm.Invalid,
			want: nil,
		},
		{"rank out of bounds", "user:root", &command.CreateGroup{ID: "g9", Name: "g", Rank: 101}, fsm.Invalid, nil},
		{"name taken", "user:root", &command.CreateGroup{ID: "g9", Name: "Operators"}, fsm.Conflict, nil},
		{"without the right", "user:op", &command.CreateGroup{ID: "g9", Name: "g"}, fsm.Denied, nil},

		{
			name: "rights",
			by:   "user:adm",
			cmd:  &command.UpdateGroup{ID: "g-night", Rights: &[]fsm.Right{fsm.DataRead}},
			code: "",
			want: []string{"~ groups/g-night rights"},
		},
		{"predefined", "user:root", &command.UpdateGroup{ID: "operators", Rank: new(1)}, fsm.Conflict, nil},
		{
			name: "a right one lacks",
			by:   "user:adm",
			cmd:  &command.UpdateGroup{ID: "g-night", Rights: &[]fsm.Right{fsm.ClusterWrite}},
			code: fsm.Denied,
			want: nil,
		},
		{"stale", "user:root", &command.UpdateGroup{ID: "g-night", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:root", &command.UpdateGroup{ID: "x"}, fsm.NotFound, nil},

		{"with members", "user:root", &command.RemoveGroup{ID: "g-night"}, fsm.Conflict, nil},
		{"predefined", "user:root", &command.RemoveGroup{ID: "auditors"}, fsm.Conflict, nil},
		{"stale", "user:root", &command.RemoveGroup{ID: "g-night", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:root", &command.RemoveGroup{ID: "x"}, fsm.NotFound, nil},
	})

	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.RemoveUser{ID: "u-night"}, &command.RemoveGroup{ID: "g-night"})
	if _, ok := env.View().Groups.Get("g-night"); ok {
		t.Error("a group without members stays")
	}
}
