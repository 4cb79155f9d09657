package taskapi_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/model"
	"bcm/api/resttest"
	"bcm/api/taskapi"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestListFolder(t *testing.T) {
	env := resttest.Populated(t)
	env.Folders = func(_ context.Context, node, path string) (fsm.FolderListing, error) {
		if node != "n1" || path == "/nope" {
			return fsm.FolderListing{Missing: true}, nil
		}

		return fsm.FolderListing{
			Self:  fsm.FolderEntry{Type: fsm.DirectoryEntry, Target: "/real"},
			Total: 5000,
			Entries: []fsm.FolderEntry{
				{Name: "web", Type: fsm.DirectoryEntry, Problem: "permission denied"},
				{
					Name:    "caf\uFFFD",
					Garbled: true,
					Type:    fsm.FileEntry,
					Size:    7,
				},
			},
		}, nil
	}

	for _, path := range []string{"/v1/nodes/backup-1/files?path=/srv/", "/v1/clients/c1/folder?path=/srv"} {
		rec := env.Ask(t, "GET", path, "")
		var got model.Folder
		err := json.Unmarshal(rec.Body.Bytes(), &got)
		if err != nil || rec.Code != 200 {
			t.Fatalf("%s: got %d %s, want no error and status 200", path, rec.Code, rec.Body)
		}

		switch {
		case got.Node != "backup-1":
			t.Fatalf("%s: got.Node = %q, want backup-1", path, got.Node)
		case got.Path != "/srv":
			t.Fatalf("%s: got.Path = %q, want /srv", path, got.Path)
		case got.Name != "srv":
			t.Fatalf("%s: got.Name = %q, want srv", path, got.Name)
		case got.Target != "/real":
			t.Fatalf("%s: got.Target = %q, want /real", path, got.Target)
		case !got.Readable:
			t.Fatalf("%s: got.Readable = false, want true", path)
		case got.Total != 5000:
			t.Fatalf("%s: got.Total = %v, want 5000", path, got.Total)
		case len(got.Items) != 2:
			t.Fatalf("%s: got.Items = %+v, want a length of 2", path, got.Items)
		}

		web := got.Items[0]
		switch {
		case web.Path != "/srv/web":
			t.Errorf("web.Path = %q, want /srv/web", web.Path)
		case web.Readable:
			t.Error("web.Readable = true, want false")
		case web.Problem != "permission denied":
			t.Errorf("web.Problem = %q, want %q", web.Problem, "permission denied")
		case web.ModifiedAt != nil:
			t.Errorf("web.ModifiedAt = %+v, want nil", web.ModifiedAt)
		}
		odd := got.Items[1]
		switch {
		case odd.Path != "":
			t.Errorf("odd.Path = %q, want none", odd.Path)
		case !odd.Readable:
			t.Error("odd.Readable = false, want true")
		case odd.Size != 7:
			t.Errorf("odd.Size = %v, want 7", odd.Size)
		}
	}

	for path, want := range map[string]struct {
		status int
		says   string
	}{
		"/v1/nodes/backup-1/files?path=/nope": {
			404,
			"/nope does not exist on backup-1",
		},
		"/v1/nodes/backup-1/files?path=srv":                                      {422, "must begin with /"},
		"/v1/nodes/backup-1/files?path=/%00":                                     {422, "zero byte"},
		"/v1/nodes/backup-1/files?path=/" + strings.Repeat("x", taskapi.MaxPath): {422, "4096"},
		"/v1/nodes/storage-1/files":                                              {409, "not a backup manager"},
		"/v1/nodes/nobody/files":                                                 {404, "nobody"},
		"/v1/clients/nobody/folder":                                              {404, "nobody"},
	} {
		got := resttest.ProblemIn(t, env.Ask(t, "GET", path, ""))
		if got.Status != want.status || !strings.Contains(got.Detail, want.says) {
			t.Errorf("%.60s: %+v", path, got)
		}
	}
}

// A node that can't answer is reported within seconds, with the reason.
func TestFolderOfSilentNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.Populated(t)
		env.Folders = func(ctx context.Context, _, _ string) (fsm.FolderListing, error) {
			<-ctx.Done()
			return fsm.FolderListing{}, ctx.Err()
		}

		for _, c := range []struct {
			name   string
			do     func()
			status int
			says   string
		}{
			{
				name:   "a hanging agent",
				do:     func() {},
				status: 504,
				says:   "did not answer within 5s; check whether its agent runs",
			},
			{
				name: "an offline node",
				do: func() {
					env.Must(t, "plan:members", &command.MarkNode{ID: "n1", From: fsm.Online, To: fsm.Offline})
				},
				status: 409,
				says:   "backup-1 is offline",
			},
		} {
			c.do()
			began := time.Now()
			got := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/nodes/backup-1/files", ""))
			took := time.Since(began)
			switch {
			case got.Status != c.status:
				t.Errorf("%s: status %d, want %v: %s", c.name, got.Status, c.status, got.Detail)
			case !strings.Contains(got.Detail, c.says):
				t.Errorf("%s: got.Detail = %q, want it to contain %q", c.name, got.Detail, c.says)
			case took > taskapi.FolderTimeout:
				t.Errorf("%s: took = %v, want at most %v", c.name, took, taskapi.FolderTimeout)
			}
		}

		got := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/clients/c1/folder", ""))
		if got.Status != 409 || !strings.Contains(got.Detail, "no backup manager") {
			t.Errorf("a client without a reader: got %+v, want status 409 and %q in Detail", got, "no backup manager")
		}
	})
}
