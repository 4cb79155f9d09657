package cluster_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const folder = `{"node":"backup-1","name":"srv","path":"/srv","type":"directory","size":0,
	"modified_at":"2026-02-03T04:05:06Z","readable":true,"total":70000,"items":[
	{"name":"web","path":"/srv/web","type":"directory","size":0,"modified_at":"2026-02-03T04:05:06Z",
	"readable":true},{"name":"old","path":"/srv/old","type":"directory","size":0,"modified_at":null,
	"readable":false,"problem":"permission denied"},{"name":"a.txt","path":"/srv/a.txt","type":"file","size":2048,
	"modified_at":"2026-02-03T04:05:06Z","readable":true},{"name":"www","path":"/srv/www","type":"symlink","size":0,
	"modified_at":"2026-02-03T04:05:06Z","target":"web","readable":true}]}`

func TestNodeFiles(t *testing.T) {
	w := clitest.New(t).On("GET /v1/nodes/backup-1/files", 200, folder)
	got := w.Run("node", "files", "backup-1", "/srv")
	clitest.Golden(t, "node-files.txt", got.Out)

	if got.Code != 0 || !strings.Contains(got.Err, "4 of 70,000 entries") {
		t.Errorf("got %+v, want exit code 0 and %q in the message", got, "4 of 70,000 entries")
	}
	if want := "GET /v1/nodes/backup-1/files?path=%2Fsrv"; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}

	if got := w.Run("node", "files", "backup-1", "-q"); !strings.HasPrefix(got.Out, "/srv/web\n/srv/old\n") {
		t.Errorf("got %+v, want %q at the start of the output", got, "/srv/web\n/srv/old\n")
	}

	for prefix, want := range map[string]string{
		"/srv/w": "/srv/web/\n/srv/www\n",
		"/srv/x": "",
		"/srv/":  "/srv/web/\n/srv/old/\n/srv/a.txt\n/srv/www\n",
	} {
		if got := w.Run("__complete", "node", "files", "backup-1", prefix); !strings.HasPrefix(got.Out, want+":") {
			t.Errorf("completion of %q: got %+v, want %q at the start of the output", prefix, got, want+":")
		}
	}
}

func TestUnreadableFolder(t *testing.T) {
	w := clitest.New(t).On("GET /v1/nodes/backup-1/files", 200,
		`{"node":"backup-1","name":"root","path":"/root","type":"directory","readable":false,`+
			`"problem":"permission denied","total":0,"items":[]}`)
	got := w.Run("node", "files", "backup-1", "/root")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "/root can't be read on backup-1: permission denied"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
}
