package task_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestAssignments(t *testing.T) {
	w := clitest.New(t).On("GET /v1/assignments", 200, `{"items":[`+clitest.AssignmentRow+`],"total":1}`)
	got := w.Run("assignment", "list", "--node", "storage-1")
	want := "CLIENT  MANAGERS           STORAGES             SERVER   COMPLETE  CHANGED  MOVE\n" +
		"web-1   backup-1,backup-2  storage-1,storage-2  sesam-1       1/2  28d ago  -\n"
	if got.Code != 0 || got.Out != want {
		t.Errorf("code %d\n%s%s", got.Code, got.Out, got.Err)
	}
	if !strings.Contains(w.LastRequest(), "node=storage-1") {
		t.Errorf("got %q, want %q in the last request", w.Requests, "node=storage-1")
	}
}

func TestExplain(t *testing.T) {
	w := clitest.New(t).On("POST /v1/assignments/explain", 200, `{"client":"web-1","copies":2,"placement":{},
		"nodes":[
		{"node":"backup-1","role":"backup-manager","chosen":true,"as":"preferred","reason":"chosen",
		"detail":"it won the rendezvous"},{"node":"backup-1","role":"backup-storage","chosen":false,"as":"",
		"reason":"role","detail":"it is no backup-storage"},{"node":"storage-2","role":"backup-storage",
		"chosen":false,"as":"","reason":"domain","detail":"it is in the failure domain of storage-1"}]}`)

	got := w.Run("client", "explain", "web-1")
	want := "NODE       ROLE            CHOSEN AS  REASON\n" +
		"backup-1   backup-manager  preferred  it won the rendezvous\n" +
		"storage-2  backup-storage  -          it is in the failure domain of storage-1\n"
	if got.Code != 0 || got.Out != want {
		t.Errorf("code %d\n%s%s", got.Code, got.Out, got.Err)
	}
}
