package health_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/pki"
)

// importCertificate imports a certificate of an unknown authority for the server sesam-1, without a
// line end between the certificate and its key.
func importCertificate(t *testing.T, env *resttest.Env, life time.Duration) map[string]any {
	t.Helper()

	authority, err := pki.NewCA("company", env.Clock())
	if err != nil {
		t.Fatal(err)
	}

	pair, err := authority.NewPair([]string{"sesam-1"}, env.Clock(), life)
	if err != nil {
		t.Fatal(err)
	}

	file := strings.TrimSpace(string(pair.CertPEM)) + string(pair.KeyPEM())

	body, err := json.Marshal(map[string]string{"node": "sesam-1", "certificate": file, "key": file})
	if err != nil {
		t.Fatal(err)
	}

	return env.Want(t, http.StatusCreated, "POST", "/v1/certificates", string(body))
}

// certificateAdvice returns the command of an alert about sesam-1, or "" if there is no such alert.
func certificateAdvice(t *testing.T, env *resttest.Env, kind string) string {
	t.Helper()

	var alerts struct {
		Items []struct {
			Kind, Command string
			Object        struct{ Name string }
		}
	}

	if err := json.Unmarshal(env.Ask(t, "GET", "/v1/alerts", "").Body.Bytes(), &alerts); err != nil {
		t.Fatal(err)
	}

	for _, alert := range alerts.Items {
		if alert.Kind == kind && alert.Object.Name == "sesam-1" {
			return alert.Command
		}
	}

	return ""
}

const importAdvice = "bcm cert import sesam-1 --cert FILE --key FILE"

// The warning time depends on the lifetime, and an imported certificate is replaced by another
// import.
func TestImportedCertificateEnds(t *testing.T) {
	const day = 24 * time.Hour

	for life, warning := range map[time.Duration]time.Duration{6 * day: 36 * time.Hour, 80 * day: 14 * day} {
		env := resttest.Populated(t)
		env.AddServer(t, "v1", "sesam-1")
		env.AddHost(t, "v1")
		importCertificate(t, env, life)
		env.FinishPair(t, "v1", fsm.Outcome{Status: fsm.Succeeded})

		env.Tick(life - warning - time.Hour)
		if got := certificateAdvice(t, env, "certificate_ends"); got != "" {
			t.Errorf("lifetime %v, an hour early: got an alert with %q, want none", life, got)
		}

		env.Tick(2 * time.Hour)
		if got := certificateAdvice(t, env, "certificate_ends"); got != importAdvice {
			t.Errorf("lifetime %v: got %q, want %q", life, got, importAdvice)
		}
	}
}

// An import warns of a missing issuer. If the installation fails, the advice is to import again.
func TestImportWithoutIssuer(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.InstallPair(t, "v1", "pair-1")

	const want = "neither in the file nor a known root"
	if got, _ := importCertificate(t, env, time.Hour)["warning"].(string); !strings.Contains(got, want) {
		t.Errorf("got the warning %q, want %q", got, want)
	}

	env.FinishPair(t, "v1", fsm.Outcome{Status: fsm.Failed, Error: "the disk is full"})

	if got := certificateAdvice(t, env, "certificate_not_installed"); got != importAdvice {
		t.Errorf("got %q, want %q", got, importAdvice)
	}
}
