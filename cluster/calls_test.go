package cluster

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"

	"bcm/cluster/heartbeat"
	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// For any request from another manager, the answer has a known status code, and the member
// keeps running.
func FuzzCalls(f *testing.F) {
	w := newTestCluster(f)
	n, _ := w.startSingle(f)
	h, _ := w.holder(f, pki.Manager, n.cfg.ID, fsm.RoleManager)
	state := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{h.Certificate()}}
	handler := n.handler()
	paths := []string{pathEntries, pathIndex, pathHeartbeat, pathTransfer, pathRemove, pathRestore}

	entry, err := machine.NewEntry(f.Context(), "system:test", &command.PutSetting{Name: "k", Value: []byte("v")})
	if err != nil {
		f.Fatal(err)
	}

	for i, in := range []any{
		[][]byte{table.MustEncode(entry)},
		emptyBody{},
		heartbeat.Message{Contacts: []heartbeat.Contact{{ID: "n", AgeMillis: 3}}, Progress: []fsm.Progress{{Run: "r"}}},
		memberRequest{"x"},
	} {
		data, err := table.Encode(in)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(uint8(i), data)
	}

	f.Add(uint8(5), []byte("bcm-snapshot-1\n"))
	entry.Body = []byte{0xa1, 0x64, 'n', 'a', 'm', 'e', 0x07} // {"name": 7}
	poison, err := table.Encode(entry)
	if err != nil {
		f.Fatal(err)
	}

	f.Add(uint8(0), poison)
	f.Fuzz(func(t *testing.T, which uint8, body []byte) {
		path := paths[int(which)%len(paths)]
		r := httptest.NewRequest(http.MethodPost, path, bytes.NewReader(body))
		r.TLS = state
		rec := httptest.NewRecorder()
		handler.ServeHTTP(rec, r)

		switch rec.Code {
		case http.StatusOK, rpc.StatusRefused, rpc.StatusNotLeader, rpc.StatusOutcomeUnknown:
		default:
			t.Errorf("%s answered with status %d", path, rec.Code)
		}

		if n.closed() {
			t.Fatalf("after %s the member has stopped", path)
		}
	})
}
