package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func TestUserCommands(t *testing.T) {
	runCases(t, []commandCase{
		{
			name: "by name",
			by:   "user:root",
			cmd: &command.CreateUser{
				ID:       "u9",
				Name:     "ada",
				Groups:   []string{"Operators"},
				Password: "h",
			},
			code: "",
			want: []string{"+ users/u9 enabled=true, groups=[operators], name=ada"},
		},
		{
			name: "disabled",
			by:   "user:adm",
			cmd: &command.CreateUser{
				ID:       "u9",
				Name:     "ada",
				Groups:   []string{"operators"},
				Disabled: true,
			},
			code: "",
			want: []string{"+ users/u9 enabled=false"},
		},
		{
			name: "above one's rank",
			by:   "user:adm",
			cmd:  &command.CreateUser{ID: "u9", Name: "ada", Groups: []string{fsm.Superusers}},
			code: fsm.Denied,
			want: nil,
		},
		{"without the right", "user:op", &command.CreateUser{ID: "u9", Name: "ada"}, fsm.Denied, nil},
		{"name taken", "user:root", &command.CreateUser{ID: "u9", Name: "op"}, fsm.Conflict, nil},
		{"id taken", "user:root", &command.CreateUser{ID: "u-op", Name: "ada"}, fsm.Conflict, nil},
		{"no name", "user:root", &command.CreateUser{ID: "u9"}, fsm.Invalid, nil},
		{"a path for a name", "user:root", &command.CreateUser{ID: "u9", Name: "a/b"}, fsm.Invalid, nil},
		{"a name that is not UTF-8", "user:root", &command.CreateUser{ID: "u9", Name: "a\xff"}, fsm.Invalid, nil},
		{"an odd id", "user:root", &command.CreateUser{ID: "u 9", Name: "ada"}, fsm.Invalid, nil},
		{
			name: "unknown group",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u9", Name: "ada", Groups: []string{"nobody"}},
			code: fsm.Invalid,
			want: nil,
		},
		{"by a node", "node:b1", &command.CreateUser{ID: "u9", Name: "ada"}, fsm.Denied, nil},

		{"disable", "user:adm", &command.UpdateUser{ID: "u-op", Enabled: new(false)}, "",
			[]string{"- tokens/ses", "~ users/u-op enabled: true → false"}},
		{
			name: "enable",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-off", Enabled: new(true)},
			code: "",
			want: []string{"~ users/u-off enabled: false → true"},
		},
		{"groups end sessions", "user:root", &command.UpdateUser{ID: "u-op", Groups: &[]string{"Auditors"}}, "",
			[]string{"- tokens/ses", "~ users/u-op groups: [operators] → [auditors]"}},
		{
			name: "text leaves sessions",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Email: new("o@x")},
			code: "",
			want: []string{"~ users/u-op email: <nil> → o@x"},
		},
		{
			name: "too long",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Email: new(string(make([]byte, 300)))},
			code: fsm.Invalid,
			want: nil,
		},
		{"one above", "user:adm", &command.UpdateUser{ID: "u-root", Enabled: new(false)}, fsm.Denied, nil},
		{
			name: "raise oneself",
			by:   "user:adm",
			cmd:  &command.UpdateUser{ID: "u-adm", Groups: &[]string{fsm.Superusers}},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "raise another",
			by:   "user:adm",
			cmd:  &command.UpdateUser{ID: "u-op", Groups: &[]string{fsm.Superusers}},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "a superuser among two",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-root2", Enabled: new(false)},
			code: "",
			want: []string{"~ users/u-root2 enabled"},
		},
		{
			name: "stale",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", IfIndex: 1, Enabled: new(false)},
			code: fsm.Precondition,
			want: nil,
		},
		{"unknown", "user:root", &command.UpdateUser{ID: "x"}, fsm.NotFound, nil},

		{
			name: "with sessions and tokens",
			by:   "user:root",
			cmd:  &command.RemoveUser{ID: "u-op"},
			code: "",
			want: []string{"- tokens/at", "- tokens/ses", "- users/u-op"},
		},
		{"one above", "user:adm", &command.RemoveUser{ID: "u-root"}, fsm.Denied, nil},
		{"stale", "user:root", &command.RemoveUser{ID: "u-op", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:root", &command.RemoveUser{ID: "x"}, fsm.NotFound, nil},

		{
			name: "own",
			by:   "user:op",
			cmd:  &command.ChangePassword{ID: "u-op", Password: "new", Session: "ses"},
			code: "",
			want: []string{"~ users/u-op password: hash → new"},
		},
		{
			name: "own, from elsewhere",
			by:   "user:op",
			cmd:  &command.ChangePassword{ID: "u-op", Password: "new"},
			code: "",
			want: []string{"- tokens/ses", "~ users/u-op password"},
		},
		{"another's", "user:root", &command.ChangePassword{ID: "u-op", Password: "new"}, fsm.Denied, nil},
	})
}

// One enabled superuser always remains.
func TestLastSuperuserStays(t *testing.T) {
	for _, cmd := range []fsm.Command{
		&command.UpdateUser{ID: "u-root", Enabled: new(false)},
		&command.UpdateUser{ID: "u-root", Groups: &[]string{fsm.Administrators}},
		&command.RemoveUser{ID: "u-root"},
	} {
		for _, other := range []fsm.Command{
			&command.RemoveUser{ID: "u-root2"},
			&command.UpdateUser{ID: "u-root2", Enabled: new(false)},
		} {
			env := fsmtest.Populated(t)
			env.MustApply("user:root", other)
			if _, err := env.Try("user:root", cmd); fsm.CodeOf(err) != fsm.Conflict {
				t.Errorf("%s after %s: %v", machine.KindOf(cmd), machine.KindOf(other), err)
			}

			_, err := env.Try("system:x", cmd)
			if machine.KindOf(cmd) == "user.update" && fsm.CodeOf(err) != fsm.Conflict {
				t.Errorf("%s by the system: %v", machine.KindOf(cmd), err)
			}
		}
	}
}
