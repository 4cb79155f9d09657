package command_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// destructive has the commands that ask for confirmation.
var destructive = []string{
	"storage reclaim x",
	"node remove x", "user remove x", "group remove x", "client remove x", "task remove x", "schedule remove x",
	"backup remove x", "token revoke x", "operator raft remove-peer x", "cert revoke x",
}

func TestDestructiveCommandsNeedTerminal(t *testing.T) {
	for _, line := range destructive {
		t.Run(line, func(t *testing.T) {
			w := clitest.New(t)
			w.Stdin = "y\n"
			got := w.Run(clitest.SplitArgs(line)...)
			if got.Code != 2 {
				t.Errorf("got %+v, want exit code 2", got)
			}
			if want := "there is no terminal to ask on; to confirm, add --yes"; !strings.Contains(got.Err, want) {
				t.Errorf("got %+v, want %q in the message", got, want)
			}
			if len(w.Requests) > 0 {
				t.Errorf("got %q, want no request", w.Requests)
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

			wantMessage := "This will remove user ada with all sessions and tokens. Continue? [y/N] "
			if !strings.HasPrefix(got.Err, wantMessage) {
				t.Errorf("got %+v, want %q at the start of the message", got, wantMessage)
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
			t.Errorf("%q: got %+v, want exit code %d and %q in the message", c.typed, got, c.code, c.wantText)
		}
		if made := len(w.Requests) > 0; made != (c.code == 0) {
			t.Errorf("%q: asked %q", c.typed, w.Requests)
		}
	}
}

func TestMissingPassword(t *testing.T) {
	w := clitest.New(t)
	got := w.Run("user", "create", "ada", "--password-file", "-")
	if got.Code != 2 {
		t.Errorf("got %+v, want exit code 2", got)
	}
	if want := "standard input has no password in its first line"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}

	got = w.Run("user", "create", "ada", "--password-file", "/nonexistent")
	if got.Code != 1 || !strings.Contains(got.Err, "reading the password") {
		t.Errorf("got %+v, want exit code 1 and %q in the message", got, "reading the password")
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
		if accepted := sent != ""; (got.Code == 0) != accepted {
			t.Errorf("%q: got %+v, want success: %v", text, got, accepted)
		}
		if sent != "" && !strings.Contains(w.Requests[0], `"password":"`+sent+`"`) {
			t.Errorf("%q: got the requests %q, want the password %q in the first", text, w.Requests, sent)
		}
		if sent == "" && len(w.Requests) > 0 {
			t.Errorf("%q: got the requests %q, want none", text, w.Requests)
		}
	}

	// Existing passwords may end with a space, and files may have one that the password
	// lacks.
	w = clitest.New(t).On("POST /v1/login", 200, loggedIn)
	w.Stdin = "Long pass 42 \n"
	w.Run("login", "ada", "--password-file", "-")

	want := `POST /v1/login {"may_trim":true,"name":"ada","password":"Long pass 42 "}`
	if len(w.Requests) != 1 || w.Requests[0] != want {
		t.Errorf("got %q, want only %q", w.Requests, want)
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
