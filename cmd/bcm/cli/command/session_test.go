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

func TestLoginKeepsTheSession(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 200, loggedIn).On("GET /v1/nodes", 200, clitest.ListOf(clitest.NodeRow)).
		On("POST /v1/logout", 204, "")
	delete(w.Env, "BCM_TOKEN")
	w.Terminal = true
	w.Stdin = "ada\n"
	w.Secrets = []string{"pass word"}

	got := w.Run("login")
	if got.Code != 0 || got.Out != "logged in as ada; the session ends in 12h\n" || got.Err != "Name: Password: \n" {
		t.Fatalf("%+v", got)
	}
	if w.LastRequest() != `POST /v1/login {"name":"ada","password":"pass word"}` {
		t.Errorf("asked %s", w.LastRequest())
	}

	info, err := os.Stat(sessionPath(w))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("%v %v", info, err)
	}
	w.Env = map[string]string{} // the session has the address and the CA
	if got := w.Run("node", "list", "-q"); got.Code != 0 {
		t.Errorf("%+v", got)
	}

	got = w.Run("logout")
	if got.Code != 0 || got.Out != "logged out\n" {
		t.Errorf("%+v", got)
	}
	if _, err := os.Stat(sessionPath(w)); !os.IsNotExist(err) {
		t.Errorf("the session is still there: %v", err)
	}

	got = w.Run("logout")
	if got.Code != 0 || got.Out != "there is no session\n" {
		t.Errorf("%+v", got)
	}
}

func TestLoginRefused(t *testing.T) {
	w := clitest.New(t).On("POST /v1/login", 401,
		`{"status":401,"code":"unauthorized","detail":"the name or the password is wrong","request_id":"r"}`)
	w.Stdin = "nonsense\n"
	got := w.Run("login", "ada", "--password-file", "-")
	if got.Code != 1 || got.Err != "bcm: the name or the password is wrong\n" {
		t.Errorf("%+v", got)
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
		t.Errorf("%+v", got)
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
		t.Errorf("%+v", got)
	}
}

func TestClientCertificateNeedsItsKey(t *testing.T) {
	w := clitest.New(t)
	w.Env["BCM_CLIENT_CERT"] = "c.pem"
	got := w.Run("node", "list")
	if got.Code != 2 || !strings.Contains(got.Err, "BCM_CLIENT_CERT and BCM_CLIENT_KEY are needed together") {
		t.Errorf("%+v", got)
	}
}
