package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv/providers"
)

// commandAt returns a command of a person who keeps their session in a home directory.
func (g *testGrid) commandAt(home string, args ...string) *exec.Cmd {
	cmd := g.command(args...)
	cmd.Env = append(cmd.Env, "HOME="+home, "XDG_CONFIG_HOME="+home)

	return cmd
}

func (g *testGrid) tempFile(text string) string {
	return bcmtest.WriteFile(g.t, filepath.Join(g.t.TempDir(), "file"), text)
}

// The commands are those of the manual.
func TestDirectoryUserOnTheCommandLine(t *testing.T) {
	t.Parallel() // mostly waits
	d := providers.StartOpenLDAP(t)
	d.AddUsers("ada", "bob")
	d.AddGroup("ops", providers.UserDN("ada"), providers.UserDN("bob"))

	g := newTestGrid(t, "--demo=false", "--sesam", "0")
	secret := g.tempFile(providers.Password)
	g.mustRun("credential", "create", "ldap", "--url", d.URL, "--manager", providers.Reader,
		"--user-base", providers.People, "--base", providers.Groups, "--secret-file", secret)
	g.mustRun("provider", "add", "corp", "--credential", "ldap", "--provider-ca", g.tempFile(d.CA))
	g.mustRun("group", "update", "Operators", "--external", "ops")
	g.mustRun("provider", "test", "corp", "--user", "ada")

	ada, bob := t.TempDir(), t.TempDir()
	login := []string{"login", "--addr", g.file.Managers[0].URL, "--cacert", g.file.CA}
	if out, err := output(g.commandAt(ada, append(login, "ada", "--password-file", secret)...)); err != nil {
		t.Fatalf("got %v, want a session: %s", err, out)
	}

	g.confirmInBrowser(g.commandAt(bob, append(login, "--browser")...), "bob")
	if got := g.mustRun("session", "list"); !strings.Contains(got, "ada") {
		t.Errorf("got the sessions\n%s\nwant one of ada", got)
	}

	d.Remove(providers.UserDN("ada"))
	for _, m := range g.file.Managers { // followers pass it on
		g.mustRun("provider", "sync", "corp", "--addr", m.URL, "--cacert", g.file.CA, "--token", g.file.Admin.Token)
	}

	g.eventually("only the leaver has lost her session", func() error {
		if out, err := output(g.commandAt(ada, "whoami")); err == nil {
			return fmt.Errorf("she gets %s", out)
		}

		_, err := output(g.commandAt(bob, "whoami"))
		return err
	})
}

// confirmInBrowser runs "bcm login --browser", and pastes the ticket that the console would show to a user.
func (g *testGrid) confirmInBrowser(login *exec.Cmd, name string) {
	var session, shown struct{ Token, Ticket string }
	g.mustCall(http.MethodPost, "/v1/login", object{"name": name, "password": providers.Password}, &session)
	browser := *g
	browser.file.Admin.Token = session.Token

	keyboard, err := login.StdinPipe()
	check(g.t, err)
	defer keyboard.Close() // ends the command after a failure

	screen, err := login.StderrPipe()
	check(g.t, err)
	check(g.t, login.Start())

	for lines := bufio.NewScanner(screen); lines.Scan(); {
		if _, challenge, ok := strings.Cut(lines.Text(), "?challenge="); ok {
			browser.mustCall(http.MethodPost, "/v1/login/tickets", object{"challenge": challenge}, &shown)
			fmt.Fprintln(keyboard, shown.Ticket)
		}
	}

	check(g.t, login.Wait())
}

func TestLoginOutlivesItsManager(t *testing.T) {
	const console = "https://backup.example.org" // only a header, as behind a load balancer

	t.Parallel() // mostly waits
	o := providers.StartOIDC(t, console+"/v1/login/callback")
	o.SetUsers(map[string]providers.Claims{"1": {"preferred_username": "ada", "groups": []string{"ops"}}})

	g := newTestGrid(t, "--demo=false", "--sesam", "0")
	g.mustRun("settings", "set", "--console-url", console)
	g.mustRun("provider", "add", "corp", "--issuer", o.URL, "--client-id", "bcm",
		"--secret-file", g.tempFile(providers.Password), "--provider-ca", g.tempFile(o.CA))
	g.mustRun("group", "update", "Operators", "--claim", "corp=ops")

	browser := g.client()
	browser.Jar, _ = cookiejar.New(nil) // it never fails
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	visit := func(address string, want int) (next string) {
		t.Helper()

		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
		check(t, err)
		request.Host = strings.TrimPrefix(console, "https://")

		answer, err := browser.Do(request)
		check(t, err)
		defer answer.Body.Close()

		if page, _ := io.ReadAll(answer.Body); answer.StatusCode != want {
			t.Fatalf("%s: got %d, want %d: %s", address, answer.StatusCode, want, page)
		}

		return answer.Header.Get("Location")
	}

	followers := g.otherManagers(g.leader())
	g.eventually("the first manager knows the provider", func() error {
		return g.callOne(t.Context(), followers[0].URL, "", http.MethodGet, "/v1/providers?consistent=true", nil, nil)
	})

	callback := o.LogIn(visit(followers[0].URL+"/v1/login/oidc/corp", http.StatusSeeOther), "1")
	g.kill(followers[0].Name)
	visit(followers[1].URL+strings.TrimPrefix(callback, console), http.StatusSeeOther)
	visit(followers[1].URL+"/v1/nodes", http.StatusOK)
}
