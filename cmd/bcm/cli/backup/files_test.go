package backup_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const fileRow = `{"name":"hosts","path":"/etc/hosts","type":"file","size":2048,"mode":"0644",` +
	`"modified_at":"2026-02-03T04:05:06Z","owner":"0:0"}`

const dirRow = `{"name":"ssl","path":"/etc/ssl","type":"directory","size":0,"mode":"0755",` +
	`"modified_at":"2026-02-03T04:05:06Z","owner":"0:0"}`

const linkRow = `{"name":"mtab","path":"/etc/mtab","type":"symlink","size":0,"mode":"0777",` +
	`"modified_at":"2026-02-03T04:05:06Z","target":"../proc"}`

func TestFiles(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b1/files", 200, clitest.ListOf(dirRow, fileRow, linkRow))
	got := w.Run("backup", "files", "b1", "/etc")
	clitest.Golden(t, "files.txt", got.Out)

	if !strings.Contains(w.LastRequest(), "path=%2Fetc") {
		t.Errorf("got %q, want %q in the last request", w.Requests, "path=%2Fetc")
	}
	got = w.Run("backup", "files", "b1", "-q")
	if want := "/etc/ssl\n/etc/hosts\n/etc/mtab\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}
	if want := "GET /v1/backups/b1/files?path=%2F"; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}
}

// A listing that breaks off must not look complete.
func TestTruncatedFiles(t *testing.T) {
	for _, body := range []string{`{"items":[` + fileRow, `{"items":[` + fileRow + `,`, `{"items":[],"total":0`, ``} {
		w := clitest.New(t).On("GET /v1/backups/b1/files", 200, body)
		for _, flag := range []string{"--json", "-q", "--json=false"} {
			if got := w.Run("backup", "files", "b1", flag); got.Code == 0 {
				t.Errorf("%s with %q: got the exit code 0, want a failure", flag, body)
			}
		}
	}
}

func TestGetFile(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b1/files/content", 200, "line\x00\n")
	got := w.Run("backup", "files", "b1", "/etc/hosts", "--get", "-")
	if got.Out != "line\x00\n" || got.Code != 0 {
		t.Errorf("got %+v, want the output %q and exit code 0", got, "line\x00\n")
	}
	if want := "GET /v1/backups/b1/files/content?path=%2Fetc%2Fhosts"; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}

	to := filepath.Join(t.TempDir(), "hosts")
	if got := w.Run("backup", "files", "b1", "/etc/hosts", "--get", to); got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	data, err := os.ReadFile(to)
	if err != nil || string(data) != "line\x00\n" {
		t.Errorf("%q %v", data, err)
	}

	got = w.Run("backup", "files", "b1", "/etc/hosts", "--get", to)
	if got.Code != 2 || !strings.Contains(got.Err, "already exists") {
		t.Errorf("got %+v, want exit code 2 and %q in the message", got, "already exists")
	}
}
