package clusterapi_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/clusterapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

func TestIssueServerCertificate(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/certificates", `{"node":"sesam-1"}`))
	if p.Status != 409 || !strings.Contains(p.Detail, "via") {
		t.Errorf("a certificate for a server without an agent on its host: got %+v, want status 409 and %q in Detail",
			p, "via")
	}

	env.AddHost(t, "v1")
	made := env.Want(t, http.StatusCreated, "POST", "/v1/certificates", `{"node":"sesam-1","hosts":["10.0.0.9"]}`)
	text, _ := made["pem"].(string)
	block, _ := pem.Decode([]byte(text))

	leaf, err := x509.ParseCertificate(block.Bytes)
	switch {
	case err != nil:
		t.Fatalf("got %v, want no error", err)
	case made["kind"] != "https":
		t.Fatalf("made.kind = %v, want https", made["kind"])
	case made["status"] != "installing":
		t.Fatalf("made.status = %v, want installing", made["status"])
	case made["node"] != "sesam-1":
		t.Fatalf("made.node = %v, want sesam-1", made["node"])
	}
	if leaf.VerifyHostname("sesam-1") != nil || leaf.VerifyHostname("10.0.0.9") != nil {
		t.Errorf("the certificate is valid for %v %v", leaf.DNSNames, leaf.IPAddresses)
	}

	id, _ := made["id"].(string)
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	row, _ := v.Certificates.Get(id)
	key, err := pki.Open(env.Key, "pair/"+id, row.Sealed)
	if err != nil || !strings.Contains(string(key), "PRIVATE KEY") {
		t.Errorf("the key can't be decrypted under the certificate's id: got %v, want no error and %q in key",
			err, "PRIVATE KEY")
	}

	body := env.Ask(t, "GET", "/v1/certificates/"+id, "").Body.String()
	if strings.Contains(body, "PRIVATE") || strings.Contains(body, "sealed") {
		t.Errorf("the response contains a key: got %s, want no %q in body and no %q in it", body, "PRIVATE", "sealed")
	}

	env.FinishPair(t, "v1", fsm.Outcome{Status: fsm.Succeeded})
	got := env.Want(t, 200, "GET", "/v1/certificates/"+id, "")
	switch {
	case got["status"] != "active":
		t.Errorf("after the installation: got.status = %v, want active", got["status"])
	case got["current"] != true:
		t.Errorf("after the installation: got.current = %v, want true", got["current"])
	case got["renew_at"] == nil:
		t.Error("after the installation: got.renew_at is nil, want a value")
	}

	node := env.Want(t, 200, "GET", "/v1/nodes/sesam-1", "")
	if node["certificate_not_after"] != made["not_after"] {
		t.Errorf("the server's node: got %v, want certificate_not_after %v", node, made["not_after"])
	}

	next := env.Want(t, http.StatusCreated, "POST", "/v1/certificates/"+id+"/rotate", "")
	if next["id"] == id || next["fingerprint"] == made["fingerprint"] {
		t.Errorf("after the rotation: %v", next)
	}

	env.FinishPair(t, "v1", fsm.Outcome{Status: fsm.Failed, Error: "the server does not show it"})
	again := env.Want(t, 200, "GET", "/v1/certificates?kind=https&node=sesam-1&sort=not_after", "")
	items, _ := again["items"].([]any)
	var states []string
	for _, one := range items {
		row, _ := one.(map[string]any)
		states = append(states, row["status"].(string))
	}

	switch {
	case len(states) != 2:
		t.Errorf("after a failed installation: states = %q, want a length of 2", states)
	case !slices.Contains(states, "active"):
		t.Errorf("after a failed installation: states = %q, want it to contain active", states)
	case !slices.Contains(states, "failed"):
		t.Errorf("after a failed installation: states = %q, want it to contain failed", states)
	}
	if got := env.Alerts(t); !slices.Contains(got, "warning certificate_not_installed sesam-1") {
		t.Errorf("alerts: got %q, want %q in it", got, "warning certificate_not_installed sesam-1")
	}

	env.Tick(80 * 24 * time.Hour)
	if got := env.Alerts(t); !slices.Contains(got, "warning certificate_ends sesam-1") {
		t.Errorf("alerts shortly before it expires: got %q, want %q in it", got, "warning certificate_ends sesam-1")
	}
}

// A renewed certificate has the name under which the server is reached now. If that name can't
// be in a certificate, an alert says so.
func TestNamesInRenewedCertificates(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.InstallPair(t, "v1", "pair-1")
	renewed := func(address string) fsm.Command {
		env.Must(t, "user:admin", &command.UpdateServer{ID: "v1", Address: &address})
		v, err := env.View(t.Context(), fsm.Local())
		if err != nil {
			t.Fatal(err)
		}

		return clusterapi.RenewHTTPSCertificate(env.API, v, &command.InstallKeyPair{
			Job:         "job",
			RenewedID:   "pair-1",
			Certificate: fsm.Certificate{ID: "pair-2", Node: "v1"},
		})
	}

	dotted, ok := renewed("https://moved.example.org.:11401").(*command.InstallKeyPair)
	if !ok {
		t.Fatal("no certificate for a name with a trailing dot")
	}

	dottedHosts, err := pki.CertHosts(dotted.Certificate.PEM)
	if err != nil || !slices.Contains(dottedHosts, "moved.example.org") {
		t.Errorf("the certificate is valid for %q (error %v), want moved.example.org", dottedHosts, err)
	}

	env.Must(t, "plan:certify", renewed("https://odd!name:11401"))
	if got := env.Alerts(t); !slices.Contains(got, "warning certificate_not_installed sesam-1") {
		t.Errorf("alerts: got %q, want %q in it", got, "warning certificate_not_installed sesam-1")
	}
}

// An imported certificate is checked before it is stored.
func TestBadCertificatesAreRefused(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.InstallPair(t, "v1", "pair-1")
	own, err := pki.NewCA("own", env.Clock())
	if err != nil {
		t.Fatal(err)
	}

	bring := func(host string, at time.Time) pki.Pair {
		p, err := own.NewPair([]string{host}, at, 24*time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}

	good := bring("sesam-1", env.Clock())
	other := bring("sesam-1", env.Clock())
	body := func(node string, cert, key []byte) string {
		data, err := json.Marshal(clusterapi.PairInput{Node: node, Certificate: string(cert), Key: string(key)})
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}

	far := bring("sesam-2", env.Clock())
	for what, c := range map[string]struct{ body, field, says string }{
		"a key that does not belong": {
			body:  body("sesam-1", good.CertPEM, other.KeyPEM()),
			field: "key",
			says:  "does not belong",
		},
		"no key":         {body: body("sesam-1", good.CertPEM, nil), field: "key", says: "private key"},
		"no certificate": {body: body("sesam-1", nil, good.KeyPEM()), field: "key", says: "private key"},
		"garbage": {
			body:  body("sesam-1", []byte("garbage"), good.KeyPEM()),
			field: "certificate",
			says:  "PEM",
		},
		"a garbled key": {
			body:  body("sesam-1", good.CertPEM, []byte("garbage")),
			field: "key",
			says:  "PEM",
		},
		"two servers": {
			body:  body("sesam-1", append(far.CertPEM, good.CertPEM...), good.KeyPEM()),
			field: "certificate",
			says:  "not part of",
		},
		"another name": {body: body("sesam-1", far.CertPEM, far.KeyPEM()), field: "certificate", says: "sesam-2"},
		"no such node": {body: body("nobody", good.CertPEM, good.KeyPEM()), field: "node", says: "nobody"},
		"another node": {
			body:  body("backup-1", good.CertPEM, good.KeyPEM()),
			field: "node",
			says:  "neither a SEP sesam server",
		},
		"an odd host": {body: `{"node":"sesam-1","hosts":["*.example.org"]}`, field: "hosts", says: "example.org"},
		"names for an import": {
			body:  strings.Replace(body("sesam-1", good.CertPEM, good.KeyPEM()), `"node"`, `"hosts":["x"],"node"`, 1),
			field: "hosts",
			says:  "already",
		},
	} {
		p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/certificates", c.body))
		switch {
		case p.Status != 422:
			t.Errorf("%s: status %d, want 422: %s", what, p.Status, p.Detail)
		case !strings.Contains(p.Detail, c.says):
			t.Errorf("%s: p.Detail = %q, want it to contain %q", what, p.Detail, c.says)
		case len(p.Errors) != 1:
			t.Errorf("%s: p.Errors = %+v, want a length of 1", what, p.Errors)
		case p.Errors[0].Field != c.field:
			t.Errorf("%s: p.Errors[0].Field = %q, want %q", what, p.Errors[0].Field, c.field)
		}

		if strings.Contains(p.Detail, strings.Split(string(good.KeyPEM()), "\n")[1]) {
			t.Errorf("%s: the error message contains the key", what)
		}
	}

	brought := env.Want(t, 201, "POST", "/v1/certificates",
		body("sesam-1", append(good.CertPEM, own.CertPEM()...), good.KeyPEM()))
	env.FinishPair(t, "v1", fsm.Outcome{Status: fsm.Succeeded})
	id, _ := brought["id"].(string)

	if brought["imported"] != true || brought["renew_at"] != nil {
		t.Errorf("imported certificate: got %v, want imported true and no renew_at", brought)
	}

	for what, path := range map[string]string{"an imported certificate": id, "a member's certificate": "cert-n1"} {
		if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/certificates/"+path+"/rotate", "")); p.Status != 409 {
			t.Errorf("%s was rotated: got %+v, want status 409", what, p)
		}
	}

	env.Tick(25 * time.Hour)
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/certificates", body("sesam-1", good.CertPEM, good.KeyPEM())))
	if p.Status != 422 || !strings.Contains(p.Detail, "expired") {
		t.Errorf("expired certificate: got %+v, want status 422 and %q in Detail", p, "expired")
	}
}

// A manager uses an imported certificate only for clients that request one of its names. The
// certificate therefore doesn't need the names that other members use.
func TestImportManagerCertificate(t *testing.T) {
	env := resttest.Populated(t)
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	manager, _ := v.Nodes.Get("m1")
	own, err := pki.NewCA("own", env.Clock())
	if err != nil {
		t.Fatal(err)
	}

	bring := func(hosts ...string) string {
		p, err := own.NewPair(hosts, env.Clock(), 20*24*time.Hour)
		if err != nil {
			t.Fatal(err)
		}

		data, err := json.Marshal(clusterapi.PairInput{
			Node:        manager.Name,
			Certificate: string(p.CertPEM),
			Key:         string(p.KeyPEM()),
		})
		if err != nil {
			t.Fatal(err)
		}

		return string(data)
	}

	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/certificates", bring("192.0.2.77")))
	if p.Status != 422 || p.Errors[0].Field != "certificate" {
		t.Errorf("a certificate for an unknown address: got %+v, want status 422 and p.Errors[0].Field certificate", p)
	}

	brought := env.Want(t, 201, "POST", "/v1/certificates", bring("backup.example.org"))
	if p := resttest.ProblemIn(t,
		env.Ask(t, "POST", "/v1/certificates", bring("backup.example.org"))); p.Status != 409 {
		t.Errorf("a second import while the first is being installed: got %+v, want status 409", p)
	}

	env.FinishPair(t, "m1", fsm.Outcome{Status: fsm.Succeeded})
	id, _ := brought["id"].(string)
	got := env.Want(t, 200, "GET", "/v1/certificates/"+id, "")
	switch {
	case got["status"] != "active":
		t.Errorf("imported certificate: got.status = %v, want active", got["status"])
	case got["current"] != true:
		t.Errorf("imported certificate: got.current = %v, want true", got["current"])
	case got["imported"] != true:
		t.Errorf("imported certificate: got.imported = %v, want true", got["imported"])
	}
	if got := env.Want(t, 200, "GET", "/v1/certificates/c1", ""); got["current"] != true {
		t.Errorf("the manager's own certificate: got %v, want current true", got)
	}

	ends := `bcm_certificate_not_after_timestamp_seconds{kind="https",node="` + manager.Name + `"}`
	text := env.Ask(t, "GET", "/metrics", "").Body.String()
	if !strings.Contains(text, ends) ||
		!strings.Contains(text, `bcm_certificate_install_failures{node="`+manager.Name+`"} 0`) {
		t.Errorf("the metrics lack the imported certificate:\n%s", text)
	}

	env.Tick(16 * 24 * time.Hour)
	if got := env.Alerts(t); !slices.Contains(got, "warning certificate_ends "+manager.Name) {
		t.Errorf("alerts shortly before it expires: got %q, want %q in it",
			got, "warning certificate_ends "+manager.Name)
	}

	issued := env.Want(t, 201, "POST", "/v1/certificates", `{"node":"`+manager.Name+`","hosts":["backup.example.org"]}`)
	env.FinishPair(t, "m1", fsm.Outcome{Status: fsm.Failed, Error: "the port shows another one"})
	if got := env.Alerts(t); !slices.Contains(got, "warning certificate_not_installed "+manager.Name) {
		t.Errorf("alerts: got %q, want %q in it", got, "warning certificate_not_installed "+manager.Name)
	}

	again, _ := issued["id"].(string)
	env.Want(t, 201, "POST", "/v1/certificates/"+again+"/rotate", "")
	env.FinishPair(t, "m1", fsm.Outcome{Status: fsm.Succeeded})

	remaining := env.Alerts(t)
	if slices.Contains(remaining, "warning certificate_not_installed "+manager.Name) ||
		slices.Contains(remaining, "warning certificate_ends "+manager.Name) {
		t.Errorf("alerts after the next certificate was installed: %q, want none about it", remaining)
	}
}

// An ACME authority signs the certificates of all managers. Other certificates for managers
// are refused then, and errors of the authority raise an alert.
func TestACMEIsTheOnlyAuthority(t *testing.T) {
	env := resttest.Populated(t)
	ca, err := pki.NewCA("ext", env.Clock())
	if err != nil {
		t.Fatal(err)
	}

	p, err := ca.NewPair([]string{"backup.example.org"}, env.Clock(), 30*24*time.Hour)
	if err != nil {
		t.Fatal(err)
	}

	record := func(cmd command.RecordACME) {
		cmd.Directory, cmd.Domains = "https://ca.example/dir", []string{"backup.example.org"}
		env.Must(t, "system:acme", &cmd)
	}

	record(command.RecordACME{Certificate: &fsm.Certificate{
		ID:          "shared",
		PEM:         p.CertPEM,
		Sealed:      pki.Seal(env.Key, "acme/shared", p.KeyPEM()),
		Fingerprint: p.Fingerprint(),
		NotBefore:   table.At(p.Leaf.NotBefore),
		NotAfter:    table.At(p.Leaf.NotAfter),
	}})

	record(command.RecordACME{Error: "it is down"})
	if got := env.Alerts(t); slices.Contains(got, "warning acme_failing") {
		t.Errorf("an alert for an authority that is no longer configured: got %q, want no %q in it",
			got, "warning acme_failing")
	}
	env.API.ACME = true
	if got := env.Alerts(t); !slices.Contains(got, "warning acme_failing") {
		t.Errorf("alerts: got %q, want %q in it", got, "warning acme_failing")
	}
	if text := env.Ask(t, "GET", "/metrics", "").Body.String(); !strings.Contains(text, "bcm_acme_failures 1") {
		t.Error("the metrics lack the ACME failure")
	}

	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	cmd := &command.InstallKeyPair{
		Job:         "job",
		Certificate: fsm.Certificate{ID: "mine", Node: "m1", Directory: "https://ca.example/dir"},
	}
	if got := clusterapi.RenewHTTPSCertificate(env.API, v, cmd); got != fsm.Command(cmd) {
		t.Fatalf("got %+v, want %v", got, fsm.Command(cmd))
	}

	key, err := pki.Open(env.Key, "pair/mine", cmd.Certificate.Sealed)
	switch {
	case err != nil:
		t.Errorf("the shared certificate for a manager: got %v, want no error", err)
	case string(key) != string(p.KeyPEM()):
		t.Errorf("the shared certificate for a manager: key = %q, want %q", string(key), string(p.KeyPEM()))
	case cmd.Certificate.ID != "mine":
		t.Errorf("the shared certificate for a manager: cmd.Certificate.ID = %q, want mine", cmd.Certificate.ID)
	case cmd.Certificate.Node != "m1":
		t.Errorf("the shared certificate for a manager: cmd.Certificate.Node = %q, want m1", cmd.Certificate.Node)
	}

	env.Must(t, "plan:share", cmd)
	env.FinishPair(t, "m1", fsm.Outcome{Status: fsm.Succeeded})
	got := env.Want(t, 200, "GET", "/v1/certificates/mine", "")
	if got["directory"] != "https://ca.example/dir" || got["status"] != "active" {
		t.Errorf("the installed shared certificate: got %v, want directory https://ca.example/dir and status active",
			got)
	}

	for path, body := range map[string]string{"/v1/certificates": `{"node":"m1"}`, "/v1/certificates/mine/rotate": ""} {
		p := resttest.ProblemIn(t, env.Ask(t, "POST", path, body))
		if p.Status != 409 || !strings.Contains(p.Detail, "https.acme") {
			t.Errorf("%s: got %+v, want status 409 and %q in Detail", path, p, "https.acme")
		}
	}
}
