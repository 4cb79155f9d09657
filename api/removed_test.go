package api_test

import (
	"encoding/json"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestListsKeepNamesOfRemovedObjects(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})

	type names struct{ Task, Client, Node string }
	node, _ := env.Current().Nodes.Get("n1")
	want := names{"files", "c1", node.Name}
	check := func(when string) {
		t.Helper()
		for _, query := range []string{"task=files", "client=c1", "node=n1", "node=" + node.Name, "q=files"} {
			var got struct{ Items []names }
			err := json.Unmarshal(env.Ask(t, "GET", "/v1/backups?"+query, "").Body.Bytes(), &got)
			if err != nil || len(got.Items) != 2 || got.Items[0] != want {
				t.Errorf("%s, %s: got %v (%v), want %v twice", when, query, got.Items, err, want)
			}
		}
	}

	env.Want(t, 204, "DELETE", "/v1/tasks/files", "")
	env.Must(t, "user:admin", &command.RemoveNode{ID: "n1", Force: true})
	check("without task and node")

	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"files","client":"c1","source":{"command":["date"],"name":"out"}}`)
	check("with a new task of that name")

	env.Want(t, 204, "DELETE", "/v1/tasks/files", "")
	env.Must(
		t,
		"user:admin",
		&command.DeleteBackup{ID: "b1", Job: "f1"},
		&command.DeleteBackup{ID: "b2", Job: "f2"},
	)

	env.Want(t, 204, "DELETE", "/v1/clients/c1", "")
	check("without the client")
}
