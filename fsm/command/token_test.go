package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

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

	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.CreateToken{ID: "root-token", Kind: fsm.APIToken, Hash: []byte("rt")})
	if _, err := env.Try("user:adm", &command.RevokeToken{ID: "root-token"}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an administrator revoked a superuser's token: %v", err)
	}
}

func TestBearer(t *testing.T) {
	env := fsmtest.Populated(t)
	for _, c := range []struct {
		hash string
		now  table.Time
		code fsm.Code
	}{
		{"ses-hash", env.Now, ""}, {"at-hash", env.Now, ""},
		{"ses-hash", env.Now.Add(2 * time.Hour), fsm.Unauthorized},
		{"jt-hash", env.Now, fsm.Unauthorized}, {"nothing", env.Now, fsm.Unauthorized}, {"", env.Now, fsm.Unauthorized},
	} {
		_, u, err := command.Authenticate(env.View(), []byte(c.hash), c.now)
		if fsm.CodeOf(err) != c.code || err == nil && u.Name != "op" {
			t.Errorf("%s at %s: %v %v", c.hash, c.now, u, err)
		}
	}

	env.MustApply("user:root", &command.UpdateUser{ID: "u-op", Enabled: new(false)})
	if _, _, err := command.Authenticate(env.View(), []byte("at-hash"), env.Now); fsm.CodeOf(err) != fsm.Unauthorized {
		t.Errorf("the token of a disabled user: %v", err)
	}
}

// Tokens that expired long ago are dropped; those that never expire are kept.
func TestExpiredTokensAreDropped(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", &command.CreateToken{ID: "for-ever", Kind: fsm.APIToken, Hash: []byte("e")})
	env.Now = env.Now.Add(26 * time.Hour)
	env.MustApply("user:adm", &command.CreateToken{
		ID:   "new",
		Kind: fsm.APIToken,
		Hash: []byte("n"),
		TTL:  time.Hour,
	})

	for id, want := range map[string]bool{"jt": false, "at": false, "ses": false, "for-ever": true, "new": true} {
		if _, ok := env.View().Tokens.Get(id); ok != want {
			t.Errorf("token %s is there: %v", id, ok)
		}
	}

	fsmtest.CheckInvariants(env)
}
