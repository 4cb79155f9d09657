package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

// strictMail makes Exim demand a full name in the greeting, take two recipients at a time, and
// refuse one mailbox. It notes the recipient in each delivered e-mail.
var strictMail = strings.NewReplacer(
	"begin acl\nrecipient:\n", `recipients_max = 2

begin acl
recipient:
  deny local_parts = gone
  deny !condition = ${if match{$sender_helo_name}{[.]}}
`,
	"  maildir_format = true\n", "  maildir_format = true\n  envelope_to_add = true\n",
)

// Every address that Exim accepts gets an alert once, while a deleted one is tried again and again.
func TestMailToListWithDeletedAddress(t *testing.T) {
	testenv.Long(t, "it starts three managers and many mail servers")
	t.Parallel()

	server := newMailServer(t)
	config := filepath.Join(server.dir, "config")
	check(t, os.WriteFile(config, []byte(strictMail.Replace(logFile(config)())), 0o600))

	g := newNotifyingGrid(t, time.Second, "--demo=false", "--backup-managers", "1", "--storages", "1")
	g.mustRun("operator", "raft", "transfer-leadership", "manager-3")
	out := g.mustRun("mail-server", "set", server.address, "--from", "Sicherung München <bcm@example.org>",
		"--user", mailUser, "--password-file", filepath.Join(server.dir, "password"),
		"--ca", filepath.Join(server.dir, "certificate.pem"))
	if strings.Count(out, "warning: ") != 1 || !strings.Contains(out, "another machine for each manager") {
		t.Errorf("got %q, want one warning, about the loopback address", out)
	}

	const list = "Ada <ada@x.org>, bob@x.org, cy@x.org, di@x.org, gone@x.org, zoe@x.org"
	out, err := g.run("receiver", "create", "team", "--email", "gone@x.org")
	if err == nil || !strings.Contains(out, "tried from manager-3") {
		t.Errorf("got %q and %v, want the refusal that the leader got", out, err)
	}

	g.mustRun("receiver", "create", "team", "--email", list, "--alert", "backup_failed", "--zone", "Asia/Tokyo",
		"--untested")

	g.waitFor(g.backup(g.newTask(filepath.Join(t.TempDir(), "missing"))), "failed")
	g.eventually("three attempts", func() error {
		var list struct{ Items []struct{ Attempts int } }
		g.mustCall(http.MethodGet, "/v1/notifications", nil, &list)
		if len(list.Items) != 1 || list.Items[0].Attempts < 3 {
			return fmt.Errorf("got %+v, want one notification with three attempts", list.Items)
		}

		return nil
	})

	files, err := filepath.Glob(filepath.Join(server.dir, "mail", "new", "*"))
	check(t, err)
	var got []string
	for _, file := range files {
		text := strings.ReplaceAll(logFile(file)(), "=\n", "")
		got = append(got, regexp.MustCompile(`Envelope-to: (\w+)`).FindStringSubmatch(text)[1])
		if !strings.Contains(text, " JST") || !strings.Contains(text, "Sicherung_M=C3=BCnchen") {
			t.Errorf("got %s, want the name of the sender and a time in Tokyo", text)
		}
	}

	slices.Sort(got)
	if want := []string{"ada", "bob", "cy", "di", "zoe"}; !slices.Equal(got, want) {
		t.Errorf("got e-mails to %q, want %q", got, want)
	}

	if got := g.alert("notifications_failing"); !strings.Contains(got, "don't reach gone@x.org") {
		t.Errorf("got the alert %q, want the deleted address in it", got)
	}
}
