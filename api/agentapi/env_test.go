package agentapi

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// testEnv is the API in front of a cluster of one manager.
type testEnv struct {
	*apitest.Cluster
	api  *API
	runs []fsm.Progress // as reported last
	seen []string       // nodes

	waited []time.Duration // limits of the requests for orders

	folders []string // answers to requests for folders: node and request
}

func newTestEnv(t testing.TB) *testEnv {
	t.Helper()
	env := &testEnv{Cluster: apitest.NewCluster()}
	key := pki.Key{1, 2, 3}
	env.Init(t, key)

	env.api = New(Config{
		Cluster: env,
		Issuer:  Issuer{Key: key, Now: env.Clock},
		Log:     hclog.NewNullLogger(),
		Applied: func(fsm.Command, error, time.Duration) {},
	})

	return env
}

func (env *testEnv) Orders(_ context.Context, node string, _ uint64, wait time.Duration) (fsm.Orders, error) {
	env.waited = append(env.waited, wait)
	return dispatch.Orders(env.State.Now(), node), nil
}

func (env *testEnv) Seen(node string)            { env.seen = append(env.seen, node) }
func (env *testEnv) RecordDiskFault(_, _ string) {}

func (env *testEnv) RecordProbe(string, fsm.AddressProbe) {}
func (env *testEnv) SetProgress(all []fsm.Progress)       { env.runs = all }

func (env *testEnv) AnswerFolder(_ context.Context, node string, a fsm.FolderAnswer) error {
	env.folders = append(env.folders, node+" "+a.Request)
	return nil
}

// node is a member with its certificate.
type node struct {
	csr  []byte
	cert *x509.Certificate
}

// join adds a node to the cluster.
func (env *testEnv) join(t testing.TB, id string, roles ...string) node {
	t.Helper()
	_, csr := pkitest.Request(t)
	row, err := env.api.Issuer.Sign(env.State.Now(), csr, Subject{ID: id, Roles: roles})
	if err != nil {
		t.Fatal(err)
	}

	env.Join(t, fsm.NewNode{
		ID:          id,
		Name:        "name of " + id,
		Roles:       roles,
		Version:     "test",
		Understands: fsm.Version,
	}, row)

	return node{csr, pkitest.Leaf(t, row.PEM)}
}

// call sends a request with a client certificate. It returns the status, and the error if the
// API answers with one.
func (env *testEnv) call(
	t testing.TB,
	h http.Handler,
	cert *x509.Certificate,
	path string,
	in, out any,
) (int, *fsm.Error) {
	t.Helper()
	data, err := table.Encode(in)
	if err != nil {
		t.Fatal(err)
	}

	r := httptest.NewRequestWithContext(t.Context(), "POST", "/v1/agent/"+path, bytes.NewReader(data))
	r.TLS = nil
	if cert != nil {
		r.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{cert}}
	}

	rec := httptest.NewRecorder()
	h.ServeHTTP(rec, r)
	if rec.Code >= 300 {
		e := new(fsm.Error)
		if err := table.Decode(rec.Body.Bytes(), e); err != nil {
			t.Fatalf("%s: %d %q", path, rec.Code, rec.Body)
		}
		return rec.Code, e
	}

	if out != nil {
		if err := table.Decode(rec.Body.Bytes(), out); err != nil {
			t.Fatal(err)
		}
	}

	return rec.Code, nil
}
