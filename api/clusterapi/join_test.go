package clusterapi_test

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
	"bcm/pki/pkitest"
)

func TestNodeJoins(t *testing.T) {
	env := resttest.New(t)
	n := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["backup-storage"]`), "n9", fsm.RoleStorage)
	first := env.Want(t, 200, "POST", "/v1/join", n.Body(t), "Authorization", "")
	again := env.Want(t, 200, "POST", "/v1/join", n.Body(t), "Authorization", "")
	if first["certificate"] != again["certificate"] {
		t.Error("a repeated join with the same key returned another certificate")
	}

	id, err := pki.IdentityOf(pkitest.Leaf(t, []byte(first["certificate"].(string))))
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case id.ID != "n9":
		t.Errorf("id.ID = %q, want n9", id.ID)
	case id.Kind != pki.Agent:
		t.Errorf("id.Kind = %q, want %q", id.Kind, pki.Agent)
	case id.Cluster != "grid":
		t.Errorf("id.Cluster = %q, want grid", id.Cluster)
	case !id.HasRole(fsm.RoleStorage):
		t.Error("id.HasRole(fsm.RoleStorage) = false, want true")
	}

	switch {
	case first["ca"] != string(env.CA.CertPEM()):
		t.Errorf("first.ca = %v, want %q", first["ca"], string(env.CA.CertPEM()))
	case first["gossip_key"] != base64.StdEncoding.EncodeToString(env.SoloCluster.GossipKey()):
		t.Errorf("first.gossip_key = %v, want %q",
			first["gossip_key"], base64.StdEncoding.EncodeToString(env.SoloCluster.GossipKey()))
	case first["cluster_key"] != nil:
		t.Errorf("first.cluster_key = %v, want nil", first["cluster_key"])
	case len(first["managers"].([]any)) != 1:
		t.Errorf("first.managers = %v, want a length of 1", first["managers"].([]any))
	}

	node, ok := env.State.Now().Nodes.Get("n9")
	switch {
	case !ok:
		t.Error("Nodes.Get(n9) finds nothing")
	case node.Status != fsm.Joining:
		t.Errorf("node.Status = %q, want %q", node.Status, fsm.Joining)
	case node.Addresses.Storage != "127.0.0.1:7446":
		t.Errorf("node.Addresses.Storage = %q, want 127.0.0.1:7446", node.Addresses.Storage)
	}
	other := resttest.NewNewcomer(t, n.Token, "n10", fsm.RoleStorage)
	if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/join", other.Body(t), "Authorization", "")); p.Status != 401 {
		t.Errorf("a second node joined with a token for one node: got %+v, want status 401", p)
	}
}

// A new manager gets the cluster key, and a certificate for the names under which people reach
// it.
func TestManagerJoins(t *testing.T) {
	env := resttest.New(t)
	n := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["cluster-manager"]`), "m2", fsm.RoleManager)
	out := env.Want(t, 200, "POST", "/v1/join", n.Body(t), "Authorization", "")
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
	env := resttest.New(t)
	token := env.JoinToken(t, "9", `["backup-storage"]`)
	parsed, err := pki.ParseToken(token)
	if err != nil {
		t.Fatal(err)
	}

	forged := parsed
	forged.Secret = pki.NewToken(false, parsed.Pin).Secret
	raised := parsed
	raised.Manager = true
	rows := resttest.CountRows(env.State.Now())

	for name, c := range map[string]struct {
		change func(n *resttest.Newcomer)
		status int
	}{
		"unknown token": {
			change: func(n *resttest.Newcomer) { n.Token = pki.NewToken(false, parsed.Pin).String() },
			status: 401,
		},
		"another secret": {change: func(n *resttest.Newcomer) { n.Token = forged.String() }, status: 401},
		"as a manager": {
			change: func(n *resttest.Newcomer) {
				n.Token = raised.String()
				n.Node.Roles = []string{fsm.RoleManager}
			},
			status: 403,
		},
		"another role": {
			change: func(n *resttest.Newcomer) { n.Node.Roles = []string{fsm.RoleBackupManager} },
			status: 403,
		},
		"a manager's role": {
			change: func(n *resttest.Newcomer) { n.Node.Roles = []string{fsm.RoleStorage, fsm.RoleManager} },
			status: 403,
		},
		"no role": {
			change: func(n *resttest.Newcomer) {
				n.Node.Roles = nil
				n.Node.Roles = []string{}
			},
			status: 403,
		},
		"no request": {change: func(n *resttest.Newcomer) { n.CSR = "x" }, status: 422},
		"a damaged request": {
			change: func(n *resttest.Newcomer) { n.CSR = strings.Replace(n.CSR, "M", "N", 1) },
			status: 422,
		},
		"an address of noise": {change: func(n *resttest.Newcomer) { n.Node.Addresses.Storage = "here" }, status: 422},
		"another's id":        {change: func(n *resttest.Newcomer) { n.Node.ID = "m1" }, status: 409},
		"another's name":      {change: func(n *resttest.Newcomer) { n.Node.Name = "manager-1" }, status: 409},
		"an id with a slash":  {change: func(n *resttest.Newcomer) { n.Node.ID = "a/b" }, status: 422},
	} {
		n := resttest.NewNewcomer(t, token, "n9", fsm.RoleStorage)
		c.change(n)
		if p := resttest.ProblemIn(t,
			env.Ask(t, "POST", "/v1/join", n.Body(t), "Authorization", "")); p.Status != c.status {
			t.Errorf("%s: status %d, want %d: %s", name, p.Status, c.status, p.Detail)
		}
	}

	if got := resttest.CountRows(env.State.Now()); got != rows {
		t.Errorf("the state changed from %v to %v", rows, got)
	}

	env.Want(t, 204, "DELETE", "/v1/join-tokens/"+parsed.ID, "")
	p := resttest.ProblemIn(t,
		env.Ask(t, "POST", "/v1/join", resttest.NewNewcomer(t, token, "n9", fsm.RoleStorage).Body(t)))
	if p.Status != 401 {
		t.Errorf("a revoked token: got %+v, want status 401", p)
	}

	late := env.JoinToken(t, "1", `["backup-storage"]`)
	env.Tick(2 * time.Hour)
	p = resttest.ProblemIn(t,
		env.Ask(t, "POST", "/v1/join", resttest.NewNewcomer(t, late, "n9", fsm.RoleStorage).Body(t)))
	if p.Status != 401 {
		t.Errorf("an expired token: got %+v, want status 401", p)
	}
}

// A manager's certificate contains the names in its CSR. An agent's certificate contains none.
func TestRequestedNames(t *testing.T) {
	env := resttest.Populated(t)
	for role, want := range map[string]bool{fsm.RoleManager: true, fsm.RoleBackupManager: false} {
		n := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["`+role+`"]`), "n-"+role, role)
		csr, err := pki.NewCSR(n.Key, "Manager-9.example.org", "2001:db8::9")
		if err != nil {
			t.Fatal(err)
		}

		n.CSR = string(csr)
		cert := pkitest.Leaf(t, []byte(env.Want(t, 200, "POST", "/v1/join", n.Body(t))["certificate"].(string)))
		for _, host := range []string{"manager-9.example.org", "2001:db8::9"} {
			if got := cert.VerifyHostname(host) == nil; got != want {
				t.Errorf("%s: the certificate is valid for %s: got %v, want %v", role, host, got, want)
			}
		}
	}
}

// A new manager may take the name of a lost one that was removed from the Raft cluster. In all
// other cases, the error says what to do.
func TestReplaceLostManager(t *testing.T) {
	env := resttest.Populated(t)
	env.Admit(t, "m9", "manager-9", fsm.RoleManager)
	refused := func(name, part string) {
		t.Helper()
		n := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["cluster-manager"]`), "m10", fsm.RoleManager)
		n.Node.Name = name
		p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/join", n.Body(t)))
		if p.Status != 409 || !strings.Contains(p.Detail, part) {
			t.Errorf("%s: got %+v, want status 409 and %q in Detail", name, p, part)
		}
	}

	refused("manager-9", "is online")
	refused("storage-1", "not a manager")
	env.Must(t, "plan:members", &command.MarkNode{ID: "m9", From: fsm.Online, To: fsm.Offline})
	group := env.ClusterStatus
	env.ClusterStatus.Members = append(env.ClusterStatus.Members, backend.Member{
		ID:    "m9",
		Name:  "manager-9",
		Voter: true,
	})
	refused("manager-9", "bcm operator raft remove-peer manager-9")
	env.ClusterStatus = group

	n := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["cluster-manager"]`), "m10", fsm.RoleManager)
	n.Node.Name = "manager-9"
	env.Want(t, 200, "POST", "/v1/join", n.Body(t))

	if _, ok := env.State.Now().Nodes.Get("m9"); ok {
		t.Error("the lost manager is still there")
	}
}
