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
			t.Fatalf("%s: %d %s", path, rec.Code, rec.Body)
		}

		if got.Node != "backup-1" ||
			got.Path != "/srv" ||
			got.Name != "srv" ||
			got.Target != "/real" ||
			!got.Readable ||
			got.Total != 5000 ||
			len(got.Items) != 2 {
			t.Fatalf("%s: %+v", path, got)
		}

		web := got.Items[0]
		if web.Path != "/srv/web" || web.Readable || web.Problem != "permission denied" || web.ModifiedAt != nil {
			t.Errorf("%+v", web)
		}
		odd := got.Items[1]
		if odd.Path != "" || !odd.Readable || odd.Size != 7 {
			t.Errorf("%+v", odd)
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

		report := func(node string, understands int) {
			env.Must(t, "node:"+node, &command.ReportNode{ID: node, Version: "1.2", Understands: understands})
		}
		for _, c := range []struct {
			name   string
			do     func()
			status int
			says   string
		}{
			{
				name:   "an old agent",
				do:     func() { report("n1", fsm.FoldersSince-1) },
				status: 409,
				says:   "runs version 1.2, which can't list folders yet: upgrade it",
			},
			{
				name: "an old manager",
				do: func() {
					report("n1", fsm.Version)
					report("m1", fsm.FoldersSince-1)
				},
				status: 504,
				says:   "manager manager-1, whose version 1.2 can't",
			},
			{
				name:   "a hanging agent",
				do:     func() { report("m1", fsm.Version) },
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
			if got.Status != c.status || !strings.Contains(got.Detail, c.says) || took > taskapi.FolderTimeout {
				t.Errorf("%s: %+v after %v", c.name, got, took)
			}
		}

		got := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/clients/c1/folder", ""))
		if got.Status != 409 || !strings.Contains(got.Detail, "no backup manager") {
			t.Errorf("a client without a reader: %+v", got)
		}
	})
}
