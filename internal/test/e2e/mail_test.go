package e2e

import (
	"fmt"
	"html"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A failed backup causes one e-mail, through a real mail server, and its success another one. The
// first one waits while the server is down.
func TestMailAboutFailedBackup(t *testing.T) {
	t.Parallel() // mostly waits

	server := newMailServer(t)
	g := newNotifyingGrid(t, time.Second, "--demo=false", "--managers", "1", "--backup-managers",
		"1", "--storages", "1")
	run := func(args ...string) {
		t.Helper()
		if out, err := g.run(args...); err != nil {
			t.Fatalf("bcm %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}

	run("mail-server", "set", server.address, "--from", "bcm@example.org", "--user", mailUser,
		"--password-file", filepath.Join(server.dir, "password"), "--ca", filepath.Join(server.dir, "certificate.pem"))
	run("receiver", "create", "ops", "--email", "ops@example.org", "--alert", "backup_failed")

	if l := server.takeMail(g); l.subject() != "bcm: test message" {
		t.Errorf("the first e-mail is %q", l.subject())
	}

	server.stop()
	source := filepath.Join(t.TempDir(), "source")
	g.mustCall(http.MethodPost, "/v1/clients", object{"name": "web-1"}, nil)
	g.mustCall(http.MethodPost, "/v1/tasks",
		object{"name": "web-1-files", "client": "web-1", "source": object{"paths": []string{source}}}, nil)
	g.waitFor(g.backup("web-1-files"), "failed")

	g.eventually("the e-mail can't be sent", func() error {
		var list struct {
			Items []struct{ Status, Error string }
		}
		g.mustCall(http.MethodGet, "/v1/notifications?status=queued", nil, &list)

		if len(list.Items) != 1 || !strings.Contains(list.Items[0].Error, server.address) {
			return fmt.Errorf("the notifications are %+v", list.Items)
		}

		return nil
	})

	server.start()
	l := server.takeMail(g)
	const about = "web-1-files"
	if !strings.HasPrefix(l.subject(), "bcm: critical: ") ||
		!strings.Contains(l.subject(), about) ||
		strings.Join(l.GetToString(), " ") != "<ops@example.org>" {
		t.Errorf("%q is sent to %q", l.subject(), l.GetToString())
	}

	for _, body := range []string{l.text, html.UnescapeString(l.html)} {
		if !strings.Contains(body, about) || !strings.Contains(body, source) {
			t.Errorf("the e-mail does not say what failed, and why:\n%s", body)
		}
	}

	check(t, os.Mkdir(source, 0o755))
	makeTree(t, source, 10, 1)
	g.waitFor(g.backup("web-1-files"), "succeeded")
	l = server.takeMail(g)
	if !strings.HasPrefix(l.subject(), "bcm: solved: ") || !strings.Contains(l.text, about) {
		t.Errorf("after the next backup, %q arrives:\n%s", l.subject(), l.text)
	}
}
