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
			want: []string{"+ users/u9 enabled=false"},
		},
		{
			name: "above one's rank",
			by:   "user:adm",
			cmd:  &command.CreateUser{ID: "u9", Name: "ada", Groups: []string{fsm.Superusers}},
			code: fsm.Denied,
		},
		{
			name: "without the right",
			by:   "user:op",
			cmd:  &command.CreateUser{ID: "u9", Name: "ada"},
			code: fsm.Denied,
		},
		{
			name: "name taken",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u9", Name: "op"},
			code: fsm.Conflict,
		},
		{
			name: "id taken",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u-op", Name: "ada"},
			code: fsm.Conflict,
		},
		{
			name: "no name",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u9"},
			code: fsm.Invalid,
		},
		{
			name: "a path for a name",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u9", Name: "a/b"},
			code: fsm.Invalid,
		},
		{
			name: "a name that is not UTF-8",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u9", Name: "a\xff"},
			code: fsm.Invalid,
		},
		{
			name: "an odd id",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u 9", Name: "ada"},
			code: fsm.Invalid,
		},
		{
			name: "unknown group",
			by:   "user:root",
			cmd:  &command.CreateUser{ID: "u9", Name: "ada", Groups: []string{"nobody"}},
			code: fsm.Invalid,
		},
		{
			name: "by a node",
			by:   "node:b1",
			cmd:  &command.CreateUser{ID: "u9", Name: "ada"},
			code: fsm.Denied,
		},

		{
			name: "disable",
			by:   "user:adm",
			cmd:  &command.UpdateUser{ID: "u-op", Enabled: new(false)},
			want: []string{"- tokens/ses", "~ tokens/at revoked: <nil> → true", "~ users/u-op enabled: true → false"},
		},
		{
			name: "enable",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-off", Enabled: new(true)},
			want: []string{"~ users/u-off enabled: false → true"},
		},
		{
			name: "groups end sessions",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Groups: &[]string{"Auditors"}},
			want: []string{"- tokens/ses", "~ users/u-op groups: [operators] → [auditors]"},
		},
		{
			name: "text leaves sessions",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Email: new("o@x")},
			want: []string{"~ users/u-op email: <nil> → o@x"},
		},
		{
			name: "too long",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Email: new(string(make([]byte, 300)))},
			code: fsm.Invalid,
		},
		{
			name: "one above",
			by:   "user:adm",
			cmd:  &command.UpdateUser{ID: "u-root", Enabled: new(false)},
			code: fsm.Denied,
		},
		{
			name: "raise oneself",
			by:   "user:adm",
			cmd:  &command.UpdateUser{ID: "u-adm", Groups: &[]string{fsm.Superusers}},
			code: fsm.Denied,
		},
		{
			name: "raise another",
			by:   "user:adm",
			cmd:  &command.UpdateUser{ID: "u-op", Groups: &[]string{fsm.Superusers}},
			code: fsm.Denied,
		},
		{
			name: "a superuser among two",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-root2", Enabled: new(false)},
			want: []string{"~ users/u-root2 enabled"},
		},
		{
			name: "stale",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", IfIndex: 1, Enabled: new(false)},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "with sessions and tokens",
			by:   "user:root",
			cmd:  &command.RemoveUser{ID: "u-op"},
			want: []string{"- tokens/at", "- tokens/ses", "- users/u-op"},
		},
		{
			name: "one above",
			by:   "user:adm",
			cmd:  &command.RemoveUser{ID: "u-root"},
			code: fsm.Denied,
		},
		{
			name: "stale",
			by:   "user:root",
			cmd:  &command.RemoveUser{ID: "u-op", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:root",
			cmd:  &command.RemoveUser{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "own",
			by:   "user:op",
			cmd:  &command.ChangePassword{ID: "u-op", Password: "new", Session: "ses"},
			want: []string{"~ users/u-op password: hash → new"},
		},
		{
			name: "own, from elsewhere",
			by:   "user:op",
			cmd:  &command.ChangePassword{ID: "u-op", Password: "new"},
			want: []string{"- tokens/ses", "~ users/u-op password"},
		},
		{
			name: "another's",
			by:   "user:root",
			cmd:  &command.ChangePassword{ID: "u-op", Password: "new"},
			code: fsm.Denied,
		},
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
				t.Errorf("%s after %s: got %v, want the code %q",
					machine.KindOf(cmd), machine.KindOf(other), err, fsm.Conflict)
			}

			_, err := env.Try("system:x", cmd)
			if machine.KindOf(cmd) == "user.update" && fsm.CodeOf(err) != fsm.Conflict {
				t.Errorf("%s by the system: %v", machine.KindOf(cmd), err)
			}
		}
	}
}
