package backupapi_test

import (
	"fmt"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// store adds a client with a backup that can be searched.
func store(t testing.TB, env *resttest.Env, client, storage string) {
	t.Helper()
	id := "of-" + client
	env.Must(t, "user:admin",
		&command.CreateClient{
			ID:   client,
			Name: client,
			Repository: fsm.NewRepository{
				ID:       "r-" + client,
				Password: pki.Seal(env.Key, "repository/r-"+client, []byte("open sesame")),
			},
		},
		&command.CreateBackup{ID: id, Client: client, Source: &fsm.Source{Paths: []string{"/"}}})

	env.Must(t, "plan:assign", &command.PutAssignment{
		Client:   client,
		Managers: []string{"n1"},
		Storages: []string{storage},
	})

	env.Must(t, "plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "n1",
		Storages: []string{storage},
	})

	env.Must(
		t,
		"node:n1",
		&command.StartBackup{ID: id, Attempt: 1},
		&command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + client},
		},
	)
}

// A search in many clients covers each of them once, also if new backups end meanwhile.
func TestFindAnywhereCoversAllClients(t *testing.T) {
	env := resttest.Populated(t)
	const more = 260 // more than one part has
	for i := range more {
		store(t, env, fmt.Sprint("web-", i), "n2")
	}

	seen := make(map[any]int)
	path := "/v1/files?name=a.txt"
	parts := 0
	last := ""
	for next := ""; parts == 0 || next != ""; parts++ {
		part := env.Want(t, 200, "GET", path+next, "")
		for _, item := range part["items"].([]any) {
			file := item.(map[string]any)
			seen[file["client"]]++
			at := file["started_at"].(string)
			if parts == 0 && last != "" && at > last {
				t.Errorf("%v is not in the order of time", file)
			} else {
				last = at
			}
		}

		next = ""
		if cursor, ok := part["next"].(string); ok {
			next = "&next=" + cursor
			store(t, env, fmt.Sprint("new-", parts), "n2")
		} else if part["searched"] != part["clients"] {
			t.Errorf("the last part says %v of %v", part["searched"], part["clients"])
		}
	}

	if len(seen) != more+1 || parts < 2 {
		t.Errorf("%d clients in %d parts, want %d", len(seen), parts, more+1)
	}

	for client, n := range seen {
		if n != 1 {
			t.Errorf("%v was searched %d times", client, n)
		}
	}

	env.Want(t, 422, "GET", path+"&next=nonsense", "")
	env.Want(t, 422, "GET", "/v1/files?name=a/b", "")
}

// A client whose storage is offline is reported, and doesn't delay the search.
func TestFindAnywhereNamesMissedClients(t *testing.T) {
	env := resttest.Populated(t)
	env.Admit(t, "n3", "storage-2", fsm.RoleStorage)
	store(t, env, "web-1", "n3")
	env.Must(t, "plan:members", &command.MarkNode{
		ID:       "n3",
		From:     fsm.Online,
		To:       fsm.Offline,
		LastSeen: table.At(env.Clock()),
	})

	part := env.Want(t, 200, "GET", "/v1/files?name=a.txt", "")
	missed := fmt.Sprint(part["missed"])
	want := "[map[client:web-1 reason:storage-2, which has the data of web-1, is offline unavailable:[storage-2]]]"
	items := part["items"].([]any)
	if len(items) != 1 || missed != want || part["searched"] != 2.0 {
		t.Errorf("got %v, want one item, two searched clients and %s", part, want)
	}

	env.Must(t, "user:admin", &command.CreateBackup{
		ID:     "waits",
		Client: "web-1",
		Source: &fsm.Source{Paths: []string{"/"}},
	})

	wait, _ := env.Want(t, 200, "GET", "/v1/backups/waits", "")["waits_for"].(map[string]any)
	switch {
	case wait["node"] != "storage-2":
		t.Errorf("wait.node = %v, want storage-2", wait["node"])
	case wait["since"] == nil:
		t.Error("wait.since is nil, want a value")
	case wait["text"] != "storage-2, which has the data of web-1, is offline":
		t.Errorf("wait.text = %v, want %q", wait["text"], "storage-2, which has the data of web-1, is offline")
	}

	env.ThreeManagers(0)
	for i := range env.ClusterStatus.Members {
		env.ClusterStatus.Members[i].Running = true
	}

	for i, blocked := range []bool{false, true} {
		env.ClusterStatus.Members[i].Full = "no room"
		env.Mentions(t, "/v1/backups/waits", "their disks are full", blocked)
	}
}
