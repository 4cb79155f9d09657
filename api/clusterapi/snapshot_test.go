package clusterapi_test

import (
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
)

func TestSnapshots(t *testing.T) {
	env := resttest.Populated(t)
	want := env.Current().Digest() // the download adds a row to the audit trail
	rec := env.Ask(t, "GET", "/v1/cluster/snapshot", "")
	v, err := fsm.ReadSnapshot(rec.Body)
	if err != nil || v.Digest() != want {
		t.Errorf("the snapshot: %v", err)
	}

	large := strings.Repeat("x", 2*rest.MaxBody)
	env.Want(t, 204, "POST", "/v1/cluster/snapshot", large, "Content-Type", rest.BinaryType)
	if string(env.Restored) != large {
		t.Errorf("%d of %d bytes arrived", len(env.Restored), len(large))
	}
}
