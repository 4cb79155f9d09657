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
		{
			name: "join",
			by:   "user:adm",
			cmd:  join(nil),
			want: []string{"+ tokens/tk creator=u-adm, expires_at="},
		},
		{
			name: "for managers",
			by:   "user:root",
			cmd:  join(func(c *command.CreateToken) { c.Roles = []string{fsm.RoleManager} }),
			want: []string{"+ tokens/tk"},
		},
		{
			name: "for managers, by one who may not",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Roles = []string{fsm.RoleManager} }),
			code: fsm.Denied,
		},
		{
			name: "too long a life",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.TTL = 25 * time.Hour }),
			code: fsm.Invalid,
		},
		{
			name: "no uses",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Uses = 0 }),
			code: fsm.Invalid,
		},
		{
			name: "unknown role",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Roles = []string{"king"} }),
			code: fsm.Invalid,
		},
		{
			name: "no secret",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Hash = nil }),
			code: fsm.Invalid,
		},
		{
			name: "the secret of another",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Hash = []byte("jt-hash") }),
			code: fsm.Conflict,
		},
		{
			name: "a session",
			by:   "user:adm",
			cmd:  join(func(c *command.CreateToken) { c.Kind = fsm.Session }),
			code: fsm.Invalid,
		},
		{
			name: "without the right",
			by:   "user:op",
			cmd:  join(nil),
			code: fsm.Denied,
		},
		{
			name: "api, own",
			by:   "user:adm",
			cmd:  &command.CreateToken{ID: "tk", Kind: fsm.APIToken, Hash: []byte("h")},
			want: []string{"+ tokens/tk creator=u-adm, expires_at=0, hash=h, kind=api, user=u-adm"},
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
		},

		{by: "user:adm", cmd: &command.RevokeToken{ID: "jt"}, want: []string{"~ tokens/jt revoked: <nil> → true"}},
		{
			name: "unknown",
			by:   "user:adm",
			cmd:  &command.RevokeToken{ID: "x"},
			code: fsm.NotFound,
		},

		{
			by: "system:login",
			cmd: &command.CreateSession{
				ID:   "s9",
				User: "u-op",
				Hash: []byte("h"),
				TTL:  time.Hour,
			},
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
		},

		{name: "just begun", by: "system:session", cmd: &command.TouchSession{ID: "ses"}},
		{
			name: "an API token",
			by:   "system:session",
			cmd:  &command.TouchSession{ID: "at"},
			want: []string{"~ tokens/at seen_at"},
		},
		{
			name: "an unknown one",
			by:   "system:session",
			cmd:  &command.TouchSession{ID: "none"},
			code: fsm.NotFound,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.TouchSession{ID: "ses"},
			code: fsm.Denied,
		},

		{
			name: "own",
			by:   "user:op",
			cmd:  &command.EndSession{ID: "ses"},
			want: []string{"- tokens/ses"},
		},
		{
			name: "by the system",
			by:   "system:logout",
			cmd:  &command.EndSession{ID: "ses"},
			want: []string{"- tokens/ses"},
		},
		{
			name: "another's",
			by:   "user:bu",
			cmd:  &command.EndSession{ID: "ses"},
			code: fsm.Denied,
		},
		{
			name: "another's, by somebody who may change the user",
			by:   "user:root",
			cmd:  &command.EndSession{ID: "ses"},
			want: []string{"- tokens/ses"},
		},
		{
			name: "not a session",
			by:   "user:op",
			cmd:  &command.EndSession{ID: "at"},
			code: fsm.NotFound,
		},
	})

	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.CreateToken{ID: "root-token", Kind: fsm.APIToken, Hash: []byte("rt")})
	if _, err := env.Try("user:adm", &command.RevokeToken{ID: "root-token"}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an administrator revoked a superuser's token: got %v, want the code %q", err, fsm.Denied)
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
		t.Errorf("the token of a disabled user: got %v, want the code %q", err, fsm.Unauthorized)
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
			t.Errorf("token %s is there: got %v, want %v", id, ok, want)
		}
	}

	fsmtest.CheckInvariants(env)
}
