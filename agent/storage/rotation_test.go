package storage

import (
	"net/http"
	"testing"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/pki/pkitest"
)

func TestOpenConnectionsEndWithTheirRoot(t *testing.T) {
	w := newTestEnv(t, Config{}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read | Write})

	node := holder(t, w.ca, "n1")
	transport := &http.Transport{TLSClientConfig: node.ClientTLS("", "store1")}
	t.Cleanup(transport.CloseIdleConnections)

	renewed, err := blob.NewClient(&http.Client{Transport: transport}, []string{w.url}, "ns", blob.Options{})
	noError(t, err)
	_, err = renewed.Put(t.Context(), "p1", bodyOf("before"), false)
	noError(t, err)

	outdated := w.client("n1", "ns", blob.Options{})
	_, err = outdated.Stat(t.Context(), "p1")
	noError(t, err)

	next := newCA(t, "c1")
	pkitest.MoveTo(t, w.own, next)
	pkitest.MoveTo(t, node, next)

	if _, err := outdated.Stat(t.Context(), "p1"); err == nil {
		t.Error("got an answer under the former root, want none")
	}

	_, err = renewed.Put(t.Context(), "p2", bodyOf("after"), false)
	noError(t, err)
}
