package resttest

import (
	"encoding/json"
	"testing"

	"bcm/api/clusterapi"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki/pkitest"
)

// Enrol creates an enrolment through the API.
func (env *Env) Enrol(t testing.TB, client, body string) map[string]any {
	t.Helper()
	return env.Want(t, 201, "POST", "/v1/clients/"+client+"/enroll", body)
}

// AddHost registers the manager as the node on the host of a server.
func (env *Env) AddHost(t testing.TB, id string) {
	t.Helper()
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	s, _ := v.Servers.Get(id)
	env.Must(t, "user:admin", &command.UpdateServer{ID: id, Via: &s.Monitor})
}

// InstallPair issues a certificate for a server and installs it.
func (env *Env) InstallPair(t testing.TB, server, id string) {
	t.Helper()
	env.AddHost(t, server)
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	h, err := v.CertificateTarget(server)
	if err != nil {
		t.Fatal(err)
	}
	row := fsm.Certificate{ID: id, Node: server}
	if err := env.API.HTTPSIssuer.Issue(v, &row, []string{rest.CertificateHost(h), "also.example.org"}); err != nil {
		t.Fatal(err)
	}

	env.Must(t, "user:admin", &command.InstallKeyPair{Job: "job-" + id, Certificate: row})
	env.FinishPair(t, server, fsm.Outcome{Status: fsm.Succeeded})
}

// FinishPair finishes the pending installation of a server's certificate with the given outcome.
func (env *Env) FinishPair(t testing.TB, server string, out fsm.Outcome) {
	t.Helper()
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	h, err := v.CertificateTarget(server)
	if err != nil {
		t.Fatal(err)
	}

	for j := range v.Jobs.By("certify", server) {
		env.Must(t, "plan:certify", &command.AssignJob{
			ID:      j.ID,
			From:    j.Status,
			Attempt: j.Attempt,
			Node:    h.Via(),
		})

		env.Must(t, "node:"+h.Via(), &command.FinishJob{ID: j.ID, Attempt: j.Attempt + 1, Outcome: out})
	}
}

// Newcomer is a node that wants to join the cluster.
type Newcomer struct {
	Key, csr []byte
	clusterapi.JoinRequest
}

// NewNewcomer returns a node with a new key that will join with the token.
func NewNewcomer(t testing.TB, token, id string, roles ...string) *Newcomer {
	t.Helper()
	key, csr := pkitest.Request(t)
	return &Newcomer{
		key,
		csr,
		clusterapi.JoinRequest{
			Token: token,
			CSR:   string(csr),
			Node: clusterapi.JoinNode{
				ID:          id,
				Name:        "name of " + id,
				Roles:       roles,
				Addresses:   clusterapi.Addresses{API: "manager.example:7443", Storage: "127.0.0.1:7446"},
				Version:     "test",
				Understands: fsm.Version,
			},
		},
	}
}

// Body returns the node's request to join, as JSON.
func (n *Newcomer) Body(t testing.TB) string {
	data, err := json.Marshal(n.JoinRequest)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// JoinToken creates a join token through the API.
func (env *Env) JoinToken(t testing.TB, uses string, roles string) string {
	t.Helper()
	return env.Want(t, 201, "POST", "/v1/join-tokens", `{"roles":`+roles+`,"uses":`+uses+`}`)["token"].(string)
}
