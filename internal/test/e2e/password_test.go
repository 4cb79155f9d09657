package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

const resetTo = "Birnbaum Wolke sieben 2"

// testResetPassword resets passwords as the manual says, and then at the leader and at a follower.
func testResetPassword(t *testing.T, h *manualEnv) {
	h.typed = resetTo + "\n" + resetTo + "\n"
	h.runSection("Reset a password")
	h.typed = ""

	if _, err := h.login("admin", resetTo); err != nil {
		t.Fatalf("login after the reset: got %v, want a session", err)
	}

	leader := h.leader()
	for i, manager := range []string{leader, h.otherManagers(leader)[0].Name} {
		testResetLockedUser(t, h.testGrid, manager, fmt.Sprint("ada-", i))
	}

	for _, c := range []struct {
		user, password string
		code           int
		want           string
	}{
		{"root", resetTo, 1, `no user "root"; the superusers are ["admin"]`},
		{"admin", "short", 2, "at least 12"},
	} {
		code, out := runReset(t, h.member(leader).DataDir, c.user, c.password)
		if code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("got exit code %d and %q, want %d and %q", code, out, c.code, c.want)
		}
	}
}

// testResetLockedUser resets the password of a user who has a session, is then locked out by wrong
// passwords, and is finally disabled.
func testResetLockedUser(t *testing.T, g *testGrid, manager, user string) {
	const forgotten = "Sommer Regen 18 am Meer"

	dir := g.member(manager).DataDir
	g.mustCall(http.MethodPost, "/v1/users", object{"name": user, "password": forgotten}, nil)

	session, err := g.login(user, forgotten)
	check(t, err)

	for range 5 {
		if _, err := g.login(user, "wrong"); err == nil {
			t.Fatal("got a session for a wrong password, want an error")
		}
	}

	if code, out := runReset(t, dir, user, resetTo); code != 0 {
		t.Fatalf("%s: got exit code %d, want 0: %s", manager, code, out)
	}

	if _, err := g.login(user, resetTo); err != nil {
		t.Errorf("%s: login after the reset: got %v, want a session", manager, err)
	}

	old := *g
	old.file.Admin.Token = session
	err = old.call(http.MethodGet, "/v1/me", nil, nil)

	p, ok := errors.AsType[*problem](err)
	if !ok || p.Status != http.StatusUnauthorized {
		t.Errorf("%s: the old session: got %v, want status 401", manager, err)
	}

	var events json.RawMessage
	g.mustCall(http.MethodGet, "/v1/events?action=user.update&limit=1", nil, &events)

	for _, want := range []string{`"system:reset-password@` + manager + `"`, `"` + user + `"`} {
		if !strings.Contains(string(events), want) {
			t.Errorf("got the audit trail %s, want %s in it", events, want)
		}
	}

	g.mustCall(http.MethodPatch, "/v1/users/"+user, object{"enabled": false}, nil)
	_, out := runReset(t, dir, user, forgotten)

	_, err = g.login(user, forgotten)
	if err != nil || !strings.Contains(out, "is enabled now") {
		t.Errorf("%s: a disabled user: got %q and %v, want an enabled user with a session", manager, out, err)
	}
}

// testResetAtLostManager checks the message for a directory that is empty.
func testResetAtLostManager(t *testing.T, h *manualEnv, manager string) {
	const want = "is not the directory of a manager"

	code, out := runReset(t, h.member(manager).DataDir, "admin", resetTo)
	if code != 1 || !strings.Contains(out, want) {
		t.Errorf("got exit code %d and %q, want 1 and %q", code, out, want)
	}
}

// A manager says that a changed admin_password_file has no effect, and names the command that has.
func TestChangedAdminPasswordFile(t *testing.T) {
	t.Parallel()

	home := t.TempDir()
	dir := filepath.Join(home, "data")
	file := filepath.Join(home, "password")
	anyPort := ownHost() + ":0"

	start := func(password string) *process {
		bcmtest.WriteFile(t, file, password+"\n")
		cmd := exec.Command(binary(t), "manager", "--data-dir", dir, "--bootstrap-expect", "1",
			"--admin-password-file", file,
			"--listen-api", anyPort, "--listen-member", anyPort, "--listen-gossip", anyPort)

		return newMonitor(t).start(t, "the manager", cmd)
	}

	first := start("Sommer Regen 18 am Meer")
	first.await("(serving)")
	first.stop(syscall.SIGTERM)

	code, out := runReset(t, dir, "admin", resetTo)
	if code != 1 || !strings.Contains(out, "start it") {
		t.Errorf("a stopped manager: got exit code %d and %q, want 1 and the advice to start it", code, out)
	}

	start(resetTo).await("admin_password_file is not used.*(bcm manager reset-password)")
}

// runReset runs "bcm manager reset-password" without credentials.
func runReset(t *testing.T, dir, user, password string) (code int, output string) {
	t.Helper()

	file := bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "password"), password+"\n")

	return runToExit(t, "manager", "reset-password", user, "--data-dir", dir, "--password-file", file)
}

// login tries once to log in at the first manager, and returns the token of the session.
func (g *testGrid) login(user, password string) (string, error) {
	var session struct{ Token string }

	credentials := object{"name": user, "password": password}
	url := g.file.Managers[0].URL
	err := g.callOne(g.t.Context(), url, pki.NewID(), http.MethodPost, "/v1/login", credentials, &session)

	return session.Token, err
}
