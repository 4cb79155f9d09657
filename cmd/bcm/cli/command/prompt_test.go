package command_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// destructive has the commands that ask for confirmation.
var destructive = []string{
	"node reclaim x",
	"node remove x", "user remove x", "group remove x", "client remove x", "task remove x", "schedule remove x",
	"backup remove x", "token revoke x", "operator raft remove-peer x", "cert revoke x",
}

func TestDestructiveCommandsNeedTerminal(t *testing.T) {
	for _, line := range destructive {
		t.Run(line, func(t *testing.T) {
			w := clitest.New(t)
			w.Stdin = "y\n"
			got := w.Run(clitest.SplitArgs(line)...)
			if got.Code != 2 ||
				!strings.Contains(got.Err, "there is no terminal to ask on; to confirm, add --yes") ||
				len(w.Requests) > 0 {
				t.Errorf("%+v, asked %q", got, w.Requests)
			}
		})
	}
}

func TestDestructiveCommandsAsk(t *testing.T) {
	for _, c := range []struct {
		typed string
		does  bool
	}{{"y\n", true}, {"Yes\n", true}, {"n\n", false}, {"\n", false}, {"", false}, {"x", false}} {
		t.Run(strings.TrimSpace(c.typed), func(t *testing.T) {
			w := clitest.New(t).On("DELETE /v1/users/ada", 204, "")
			w.Terminal, w.Stdin = true, c.typed
			got := w.Run("user", "remove", "ada")
			if !strings.HasPrefix(got.Err, "This will remove user ada with all sessions and tokens. Continue? [y/N] ") {
				t.Errorf("asked %q", got.Err)
			}

			done := len(w.Requests) > 0
			if done != c.does || (got.Code == 0) != c.does {
				t.Errorf("did %v with code %d: %s", done, got.Code, got.Err)
			}
		})
	}
}

func TestPasswordTypedTwice(t *testing.T) {
	for _, c := range []struct {
		typed    []string
		code     int
		wantText string
	}{
		{[]string{"one", "one"}, 0, "Password of ada: \nRepeat: \n"},
		{[]string{"one", "two"}, 2, "the two passwords differ; nothing was changed"},
		{[]string{""}, 2, "the password must not be empty"},
		{nil, 1, "no password"},
	} {
		w := clitest.New(t).On("POST /v1/users", 201, clitest.UserRow)
		w.Terminal, w.Secrets = true, c.typed
		got := w.Run("user", "create", "ada")
		if got.Code != c.code || !strings.Contains(got.Err, c.wantText) {
			t.Errorf("%q: %+v", c.typed, got)
		}
		if made := len(w.Requests) > 0; made != (c.code == 0) {
			t.Errorf("%q: asked %q", c.typed, w.Requests)
		}
	}
}

func TestMissingPassword(t *testing.T) {
	w := clitest.New(t)
	got := w.Run("user", "create", "ada", "--password-file", "-")
	if got.Code != 2 || !strings.Contains(got.Err, "standard input has no password in its first line") {
		t.Errorf("%+v", got)
	}

	got = w.Run("user", "create", "ada", "--password-file", "/nonexistent")
	if got.Code != 1 || !strings.Contains(got.Err, "reading the password") {
		t.Errorf("%+v", got)
	}
}

// The password that a file shows is the one that works.
func TestPasswordFiles(t *testing.T) {
	w := clitest.New(t).On("POST /v1/users", 201, clitest.UserRow)
	for text, sent := range map[string]string{
		"\uFEFFLong pass 42\r\n":          "Long pass 42",
		"Long pass 42\n# of ada\n":        "Long pass 42",
		"\xff\xfeK\x00\xe4\x00s\x00e\x00": "Käse",
		"Long pass 42 \n":                 "",
		"\tLong pass 42\n":                "",
		"Long pass\x00\x00":               "",
		"Gen\xe8ve 42":                    "",
	} {
		w.Requests, w.Stdin = nil, text
		got := w.Run("user", "create", "ada", "--password-file", "-")
		if (got.Code == 0) != (sent != "") ||
			sent != "" && !strings.Contains(w.Requests[0], `"password":"`+sent+`"`) ||
			sent == "" && len(w.Requests) > 0 {
			t.Errorf("%q: %+v, asked %q", text, got, w.Requests)
		}
	}

	// Existing passwords may end with a space, and files may have one that the password
	// lacks.
	w = clitest.New(t).On("POST /v1/login", 401,
		`{"status":401,"code":"unauthorized","detail":"wrong","request_id":"r"}`).
		On("POST /v1/login", 200, loggedIn)
	w.Stdin = "Long pass 42 \n"

	got := w.Run("login", "ada", "--password-file", "-")
	if got.Code != 0 || len(w.Requests) != 2 ||
		!strings.Contains(w.Requests[0], `"Long pass 42 "`) || !strings.Contains(w.Requests[1], `"Long pass 42"`) {
		t.Errorf("%+v, asked %q", got, w.Requests)
	}
}

func TestColours(t *testing.T) {
	for _, c := range []struct {
		terminal bool
		env      string
		colours  bool
	}{{true, "", true}, {false, "", false}, {true, "NO_COLOR", false}} {
		w := clitest.New(t).On("GET /v1/nodes", 200, clitest.ListOf(clitest.NodeRow))
		w.Terminal = c.terminal
		if c.env != "" {
			w.Env[c.env] = "1"
		}
		if got := strings.Contains(w.Run("node", "list").Out, "\x1b["); got != c.colours {
			t.Errorf("%+v: colours %v", c, got)
		}
	}
}
