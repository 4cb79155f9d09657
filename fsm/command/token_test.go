package machine

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

func ptr[T any](v T) *T { return &v }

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

		{"disable", "user:adm", &command.UpdateUser{ID: "u-op", Enabled: ptr(false)}, "",
			[]string{"- tokens/ses", "~ users/u-op enabled: true → false"}},
		{
			name: "enable",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-off", Enabled: ptr(true)},
			code: "",
			want: []string{"~ users/u-off enabled: false → true"},
		},
		{"groups end sessions", "user:root", &command.UpdateUser{ID: "u-op", Groups: &[]string{"Auditors"}}, "",
			[]string{"- tokens/ses", "~ users/u-op groups: [operators] → [auditors]"}},
		{
			name: "text leaves sessions",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Email: ptr("o@x")},
			code: "",
			want: []string{"~ users/u-op email: <nil> → o@x"},
		},
		{
			name: "too long",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", Email: ptr(string(make([]byte, 300)))},
			code: fsm.Invalid,
			want: nil,
		},
		{"one above", "user:adm", &command.UpdateUser{ID: "u-root", Enabled: ptr(false)}, fsm.Denied, nil},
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
			cmd:  &command.UpdateUser{ID: "u-root2", Enabled: ptr(false)},
			code: "",
			want: []string{"~ users/u-root2 enabled"},
		},
		{
			name: "stale",
			by:   "user:root",
			cmd:  &command.UpdateUser{ID: "u-op", IfIndex: 1, Enabled: ptr(false)},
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
		&command.UpdateUser{ID: "u-root", Enabled: ptr(false)},
		&command.UpdateUser{ID: "u-root", Groups: &[]string{fsm.Administrators}},
		&command.RemoveUser{ID: "u-root"},
	} {
		for _, other := range []fsm.Command{
			&command.RemoveUser{ID: "u-root2"},
			&command.UpdateUser{ID: "u-root2", Enabled: ptr(false)},
		} {
			l := populatedEnv(t)
			l.mustApply("user:root", other)
			if _, err := l.try("user:root", cmd); fsm.CodeOf(err) != fsm.Conflict {
				t.Errorf("%s after %s: %v", KindOf(cmd), KindOf(other), err)
			}

			_, err := l.try("system:x", cmd)
			if KindOf(cmd) == "user.update" && fsm.CodeOf(err) != fsm.Conflict {
				t.Errorf("%s by the system: %v", KindOf(cmd), err)
			}
		}
	}
}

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
		{"predefined", "user:root", &command.UpdateGroup{ID: "operators", Rank: ptr(1)}, fsm.Conflict, nil},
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

	l := populatedEnv(t)
	l.mustApply("user:root", &command.RemoveUser{ID: "u-night"}, &command.RemoveGroup{ID: "g-night"})
	if _, ok := l.view().Groups.Get("g-night"); ok {
		t.Error("a group without members stays")
	}
}

func TestTokenCommands(t *testing.T) {
	join := func(change func(*command.CreateToken)) *command.CreateToken {
		c := &command.CreateToken{
			ID:    "tk",
			Kind:  fsm.JoinToken,
			Hash:  []byte("h"),
			Roles: []string{fsm.RoleStorage},
			Uses:  3,
			TTL:   time.Hour,
		}
		if change != nil {
			change(c)
		}

		return c
	}

	runCases(t, []commandCase{
		{"join", "user:adm", join(nil), "", []string{"+ tokens/tk expires_at="}},
		{
			name: "for managers",
			by:   "user:root",
			cmd:  join(func(c *command.CreateToken) { c.Roles = []string{fsm.RoleManager} }),
			code: "",
			want: []string{"+ tokens/tk"},
		},
		{
			name: "for managers, by one who may not",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Roles = []string{fsm.RoleManager} }),
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "too long a life",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.TTL = 25 * time.Hour }),
			code: fsm.Invalid,
			want: nil,
		},
		{"no uses", "user:adm", join(func(c *command.CreateToken) { c.Uses = 0 }), fsm.Invalid, nil},
		{
			name: "unknown role",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Roles = []string{"king"} }),
			code: fsm.Invalid,
			want: nil,
		},
		{"no secret", "user:adm", join(func(c *command.CreateToken) { c.Hash = nil }), fsm.Invalid, nil},
		{
			name: "the secret of another",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Hash = []byte("jt-hash") }),
			code: fsm.Conflict,
			want: nil,
		},
		{"a session", "user:adm", join(func(c *command.CreateToken) { c.Kind = fsm.Session }), fsm.Invalid, nil},
		{"without the right", "user:op", join(nil), fsm.Denied, nil},
		{
			name: "api, own",
			by:   "user:adm",
			cmd:  &command.CreateToken{ID: "tk", Kind: fsm.APIToken, Hash: []byte("h")},
			code: "",
			want: []string{"+ tokens/tk expires_at=0, hash=h, kind=api, user=u-adm"},
		},
		{
			name: "api, of one above",
			by:   "user:adm",
			cmd: &command.CreateToken{
				ID:   "tk",
				Kind: fsm.APIToken,
				Hash: []byte("h"),
				User: "u-root",
			},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "api, of nobody",
			by:   "user:adm",
			cmd: &command.CreateToken{
				ID:   "tk",
				Kind: fsm.APIToken,
				Hash: []byte("h"),
				User: "x",
			},
			code: fsm.NotFound,
			want: nil,
		},
		{
			name: "api, negative life",
			by:   "user:adm",
			cmd: &command.CreateToken{
				ID:   "tk",
				Kind: fsm.APIToken,
				Hash: []byte("h"),
				TTL:  -1,
			},
			code: fsm.Invalid,
			want: nil,
		},

		{"", "user:adm", &command.RevokeToken{ID: "jt"}, "", []string{"~ tokens/jt revoked: <nil> → true"}},
		{"unknown", "user:adm", &command.RevokeToken{ID: "x"}, fsm.NotFound, nil},

		{
			name: "",
			by:   "system:login",
			cmd: &command.CreateSession{
				ID:   "s9",
				User: "u-op",
				Hash: []byte("h"),
				TTL:  time.Hour,
			},
			code: "",
			want: []string{"+ tokens/s9"},
		},
		{
			name: "disabled",
			by:   "system:login",
			cmd: &command.CreateSession{
				ID:   "s9",
				User: "u-off",
				Hash: []byte("h"),
				TTL:  time.Hour,
			},
			code: fsm.Unauthorized,
			want: nil,
		},
		{
			name: "too long",
			by:   "system:login",
			cmd: &command.CreateSession{
				ID:   "s9",
				User: "u-op",
				Hash: []byte("h"),
				TTL:  25 * time.Hour,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "the secret of another",
			by:   "system:login",
			cmd: &command.CreateSession{
				ID:   "s9",
				User: "u-op",
				Hash: []byte("ses-hash"),
				TTL:  time.Hour,
			},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd: &command.CreateSession{
				ID:   "s9",
				User: "u-op",
				Hash: []byte("h"),
				TTL:  time.Hour,
			},
			code: fsm.Denied,
			want: nil,
		},

		{"just begun", "system:session", &command.TouchSession{ID: "ses"}, "", nil},
		{"an API token", "system:session", &command.TouchSession{ID: "at"}, fsm.NotFound, nil},
		{"by a user", "user:root", &command.TouchSession{ID: "ses"}, fsm.Denied, nil},

		{"own", "user:op", &command.EndSession{ID: "ses"}, "", []string{"- tokens/ses"}},
		{"by the system", "system:logout", &command.EndSession{ID: "ses"}, "", []string{"- tokens/ses"}},
		{"another's", "user:root", &command.EndSession{ID: "ses"}, fsm.Denied, nil},
		{"not a session", "user:op", &command.EndSession{ID: "at"}, fsm.NotFound, nil},
	})

	l := populatedEnv(t)
	l.mustApply("user:root", &command.CreateToken{ID: "root-token", Kind: fsm.APIToken, Hash: []byte("rt")})
	if _, err := l.try("user:adm", &command.RevokeToken{ID: "root-token"}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an administrator revoked a superuser's token: %v", err)
	}
}

func TestBearer(t *testing.T) {
	l := populatedEnv(t)
	for _, c := range []struct {
		hash string
		now  table.Time
		code fsm.Code
	}{
		{"ses-hash", l.now, ""}, {"at-hash", l.now, ""},
		{"ses-hash", l.now.Add(2 * time.Hour), fsm.Unauthorized},
		{"jt-hash", l.now, fsm.Unauthorized}, {"nothing", l.now, fsm.Unauthorized}, {"", l.now, fsm.Unauthorized},
	} {
		_, u, err := command.Authenticate(l.view(), []byte(c.hash), c.now)
		if fsm.CodeOf(err) != c.code || err == nil && u.Name != "op" {
			t.Errorf("%s at %s: %v %v", c.hash, c.now, u, err)
		}
	}

	l.mustApply("user:root", &command.UpdateUser{ID: "u-op", Enabled: ptr(false)})
	if _, _, err := command.Authenticate(l.view(), []byte("at-hash"), l.now); fsm.CodeOf(err) != fsm.Unauthorized {
		t.Errorf("the token of a disabled user: %v", err)
	}
}

// Tokens that expired long ago are dropped; those that never expire are kept.
func TestExpiredTokensAreDropped(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("user:adm", &command.CreateToken{ID: "for-ever", Kind: fsm.APIToken, Hash: []byte("e")})
	l.now = l.now.Add(26 * time.Hour)
	l.mustApply("user:adm", &command.CreateToken{
		ID:   "new",
		Kind: fsm.APIToken,
		Hash: []byte("n"),
		TTL:  time.Hour,
	})

	for id, want := range map[string]bool{"jt": false, "at": false, "ses": false, "for-ever": true, "new": true} {
		if _, ok := l.view().Tokens.Get(id); ok != want {
			t.Errorf("token %s is there: %v", id, ok)
		}
	}

	checkInvariants(l)
}
