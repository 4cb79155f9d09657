package api

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"bcm/api/clusterapi"
	"bcm/fsm"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// newcomer is a node that wants to join the cluster.
type newcomer struct {
	key, csr []byte
	clusterapi.JoinRequest
}

func newNewcomer(t testing.TB, token, id string, roles ...string) *newcomer {
	t.Helper()
	key, csr := pkitest.Request(t)
	return &newcomer{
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

func (n *newcomer) body(t testing.TB) string {
	data, err := json.Marshal(n.JoinRequest)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// joinToken creates a join token through the API.
func (w *testEnv) joinToken(t testing.TB, uses string, roles string) string {
	t.Helper()
	return w.want(t, 201, "POST", "/v1/join-tokens", `{"roles":`+roles+`,"uses":`+uses+`}`)["token"].(string)
}

func TestNodeJoins(t *testing.T) {
	w := newTestEnv(t)
	n := newNewcomer(t, w.joinToken(t, "1", `["backup-storage"]`), "n9", fsm.RoleStorage)
	first := w.want(t, 200, "POST", "/v1/join", n.body(t), "Authorization", "")
	again := w.want(t, 200, "POST", "/v1/join", n.body(t), "Authorization", "")
	if first["certificate"] != again["certificate"] {
		t.Error("a repeated join with the same key returned another certificate")
	}

	id, err := pki.IdentityOf(pkitest.Leaf(t, []byte(first["certificate"].(string))))
	if err != nil || id.ID != "n9" || id.Kind != pki.Agent || id.Cluster != "grid" || !id.HasRole(fsm.RoleStorage) {
		t.Errorf("the identity is %+v, %v", id, err)
	}

	if first["ca"] != string(w.ca.CertPEM()) ||
		first["gossip_key"] != base64.StdEncoding.EncodeToString(w.soloCluster.GossipKey()) ||
		first["cluster_key"] != nil ||
		len(first["managers"].([]any)) != 1 {
		t.Errorf("the answer is %v", first)
	}

	node, ok := w.State.Now().Nodes.Get("n9")
	if !ok || node.Status != fsm.Joining || node.Addresses.Storage != "127.0.0.1:7446" {
		t.Errorf("the node is %+v", node)
	}
	other := newNewcomer(t, n.Token, "n10", fsm.RoleStorage)
	if p := problemIn(t, w.ask(t, "POST", "/v1/join", other.body(t), "Authorization", "")); p.Status != 401 {
		t.Errorf("a second node joined with a token for one node: %+v", p)
	}
}

// A new manager gets the cluster key, and a certificate for the names under which people reach
// it.
func TestManagerJoins(t *testing.T) {
	w := newTestEnv(t)
	n := newNewcomer(t, w.joinToken(t, "1", `["cluster-manager"]`), "m2", fsm.RoleManager)
	out := w.want(t, 200, "POST", "/v1/join", n.body(t), "Authorization", "")
	if out["cluster_key"] == nil {
		t.Error("the response contains no cluster key")
	}

	cert := pkitest.Leaf(t, []byte(out["certificate"].(string)))
	for _, host := range []string{"localhost", "127.0.0.1", "manager.example"} {
		if err := cert.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
}

func TestRefusedJoins(t *testing.T) {
	w := newTestEnv(t)
	token := w.joinToken(t, "9", `["backup-storage"]`)
	parsed, err := pki.ParseToken(token)
	if err != nil {
		t.Fatal(err)
	}

	forged := parsed
	forged.Secret = pki.NewToken(false, parsed.Pin).Secret
	raised := parsed
	raised.Manager = true
	rows := rowsOf(w.State.Now())

	for name, c := range map[string]struct {
		change func(n *newcomer)
		status int
	}{
		"unknown token":  {func(n *newcomer) { n.Token = pki.NewToken(false, parsed.Pin).String() }, 401},
		"another secret": {func(n *newcomer) { n.Token = forged.String() }, 401},
		"as a manager": {
			change: func(n *newcomer) {
				n.Token = raised.String()
				n.Node.Roles = []string{fsm.RoleManager}
			},
			status: 403,
		},
		"another role":     {func(n *newcomer) { n.Node.Roles = []string{fsm.RoleBackupManager} }, 403},
		"a manager's role": {func(n *newcomer) { n.Node.Roles = []string{fsm.RoleStorage, fsm.RoleManager} }, 403},
		"no role": {func(n *newcomer) {
			n.Node.Roles = nil
			n.Node.Roles = []string{}
		}, 403},
		"no request":          {func(n *newcomer) { n.CSR = "x" }, 422},
		"a damaged request":   {func(n *newcomer) { n.CSR = strings.Replace(n.CSR, "M", "N", 1) }, 422},
		"an address of noise": {func(n *newcomer) { n.Node.Addresses.Storage = "here" }, 422},
		"another's id":        {func(n *newcomer) { n.Node.ID = "m1" }, 409},
		"another's name":      {func(n *newcomer) { n.Node.Name = "manager-1" }, 409},
		"an id with a slash":  {func(n *newcomer) { n.Node.ID = "a/b" }, 422},
	} {
		n := newNewcomer(t, token, "n9", fsm.RoleStorage)
		c.change(n)
		if p := problemIn(t, w.ask(t, "POST", "/v1/join", n.body(t), "Authorization", "")); p.Status != c.status {
			t.Errorf("%s: status %d, want %d: %s", name, p.Status, c.status, p.Detail)
		}
	}

	if got := rowsOf(w.State.Now()); got != rows {
		t.Errorf("the state changed from %v to %v", rows, got)
	}

	w.want(t, 204, "DELETE", "/v1/join-tokens/"+parsed.ID, "")
	p := problemIn(t, w.ask(t, "POST", "/v1/join", newNewcomer(t, token, "n9", fsm.RoleStorage).body(t)))
	if p.Status != 401 {
		t.Errorf("a revoked token: %+v", p)
	}

	late := w.joinToken(t, "1", `["backup-storage"]`)
	w.Tick(2 * time.Hour)
	p = problemIn(t, w.ask(t, "POST", "/v1/join", newNewcomer(t, late, "n9", fsm.RoleStorage).body(t)))
	if p.Status != 401 {
		t.Errorf("an expired token: %+v", p)
	}
}

// A manager's certificate contains the names in its CSR. An agent's certificate contains none.
func TestRequestedNames(t *testing.T) {
	w := newPopulatedEnv(t)
	for role, want := range map[string]bool{fsm.RoleManager: true, fsm.RoleBackupManager: false} {
		n := newNewcomer(t, w.joinToken(t, "1", `["`+role+`"]`), "n-"+role, role)
		csr, err := pki.NewCSR(n.key, "Manager-9.example.org", "2001:db8::9")
		if err != nil {
			t.Fatal(err)
		}

		n.CSR = string(csr)
		cert := pkitest.Leaf(t, []byte(w.want(t, 200, "POST", "/v1/join", n.body(t))["certificate"].(string)))
		for _, host := range []string{"manager-9.example.org", "2001:db8::9"} {
			if got := cert.VerifyHostname(host) == nil; got != want {
				t.Errorf("%s: the certificate is valid for %s: %v", role, host, got)
			}
		}
	}
}
