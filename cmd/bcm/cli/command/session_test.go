package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const loggedIn = `{"token":"bcms_secret","expires_at":"2026-03-02T00:00:00Z","user":` + clitest.UserRow + `}`

func sessionPath(w *clitest.Harness) string { return filepath.Join(w.ConfigDir, "bcm", "session.json") }

func TestLoginSaysThatATokenGoesFirst(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 200, loggedIn)
	w.Terminal, w.Secrets = true, []string{"pass word"}

	got := w.Run("login", "ada")
	if got.Code != 0 || !strings.Contains(got.Err, "use BCM_TOKEN instead") {
		t.Errorf("got %+v, want a login with a note on BCM_TOKEN", got)
	}
}

func TestLoginKeepsTheSession(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 200, loggedIn).On("GET /v1/nodes", 200, clitest.ListOf(clitest.NodeRow)).
		On("POST /v1/logout", 204, "")
	delete(w.Env, "BCM_TOKEN")
	w.Terminal = true
	w.Stdin = "ada\n"
	w.Secrets = []string{"pass word"}

	got := w.Run("login")
	if got.Code != 0 {
		t.Fatalf("got %+v, want exit code 0", got)
	}
	if want := "logged in as ada; the session ends in 12h\n"; got.Out != want {
		t.Fatalf("got %+v, want the output %q", got, want)
	}
	if got.Err != "Name: Password: \n" {
		t.Fatalf("got %+v, want the message %q", got, "Name: Password: \n")
	}
	if want := `POST /v1/login {"name":"ada","password":"pass word"}`; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}

	info, err := os.Stat(sessionPath(w))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("%v %v", info, err)
	}
	w.Env = map[string]string{} // the session has the address and the CA
	if got := w.Run("node", "list", "-q"); got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}

	got = w.Run("logout")
	if got.Code != 0 || got.Out != "logged out\n" {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, "logged out\n")
	}
	if _, err := os.Stat(sessionPath(w)); !os.IsNotExist(err) {
		t.Errorf("the session is still there: %v", err)
	}

	got = w.Run("logout")
	if got.Code != 0 || got.Out != "there is no session\n" {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, "there is no session\n")
	}
}

func TestLoginRefused(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 401,
		`{"status":401,"code":"unauthorized","detail":"the name or the password is wrong","request_id":"r"}`)
	w.Stdin = "nonsense\n"
	got := w.Run("login", "ada", "--password-file", "-")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "bcm: the name or the password is wrong\n"; got.Err != want {
		t.Errorf("got %+v, want the message %q", got, want)
	}
	if _, err := os.Stat(sessionPath(w)); !os.IsNotExist(err) {
		t.Errorf("there is a session: %v", err)
	}
}

func TestLogoutOfAnEndedSession(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 200, loggedIn).
		On("POST /v1/logout", 401, `{"status":401,"code":"unauthorized","detail":"ended","request_id":"r"}`)
	w.Stdin = "pass\n"
	w.Run("login", "ada", "--password-file", "-")

	got := w.Run("logout")
	if got.Code != 0 || got.Out != "logged out\n" {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, "logged out\n")
	}
}

func TestReadableSessionFile(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 200, loggedIn)
	w.Stdin = "pass\n"
	w.Run("login", "ada", "--password-file", "-")

	if err := os.Chmod(sessionPath(w), 0o644); err != nil {
		t.Fatal(err)
	}

	w.Env = map[string]string{}
	got := w.Run("node", "list")
	if got.Code != 1 || !strings.Contains(got.Err, "is readable by other users") {
		t.Errorf("got %+v, want exit code 1 and %q in the message", got, "is readable by other users")
	}
}

func TestClientCertificateNeedsItsKey(t *testing.T) {
	w := clitest.New(t)
	w.Env["BCM_CLIENT_CERT"] = "c.pem"
	got := w.Run("node", "list")
	if got.Code != 2 {
		t.Errorf("got %+v, want exit code 2", got)
	}
	if want := "BCM_CLIENT_CERT and BCM_CLIENT_KEY are needed together"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
}
