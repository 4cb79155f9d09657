package cluster_test

import (
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestRaftPeers(t *testing.T) {
	body := `{"leader":"manager-1","term":3,"members":[
		{"id":"m1","name":"manager-1","address":"10.0.0.1:7444","voter":true,"healthy":true,"last_index":900,
		"version":"v2.0","understands":2},{"id":"m2","name":"manager-2","address":"10.0.0.2:7444","voter":true,
		"healthy":false,"last_index":12,"version":"v1.0","understands":1}],"failure_tolerance":0,"commit_index":900,
		"digest":"d","format_version":1}`

	w := clitest.New(t).On("GET /v1/cluster", 200, body)
	got := w.Run("operator", "raft", "list-peers")
	clitest.Golden(t, "raft-list-peers.txt", got.Out+got.Err)

	if got := w.Run("operator", "raft", "list-peers", "--json"); !clitest.SameJSON(t, got.Out, body) {
		t.Errorf("wrote %s", got.Out)
	}
	if got := w.Run("operator", "raft", "list-peers", "-q"); got.Out != "m1\nm2\n" {
		t.Errorf("got %+v, want the output %q", got, "m1\nm2\n")
	}
}
