package clusterapi_test

import (
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
)

func TestSnapshots(t *testing.T) {
	w := resttest.Populated(t)
	rec := w.Ask(t, "GET", "/v1/cluster/snapshot", "")
	v, err := fsm.ReadSnapshot(rec.Body)
	if err != nil || v.Digest() != w.State.Now().Digest() {
		t.Errorf("the snapshot: %v", err)
	}

	large := strings.Repeat("x", 2*rest.MaxBody)
	w.Want(t, 204, "POST", "/v1/cluster/snapshot", large, "Content-Type", rest.BinaryType)
	if string(w.Restored) != large {
		t.Errorf("%d of %d bytes arrived", len(w.Restored), len(large))
	}
}
