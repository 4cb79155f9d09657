package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

// Commands that install a certificate wait until the server uses it.
func TestWaitForCertificate(t *testing.T) {
	served := strings.Replace(clitest.HTTPSCertRow, "installing", "active", 1)
	failed := strings.Replace(strings.Replace(clitest.HTTPSCertRow, "installing", "failed", 1),
		`"fingerprint"`, `"error":"it shows another one","fingerprint"`, 1)
	w := clitest.New(t).On("POST /v1/certificates", 201, clitest.HTTPSCertRow).
		On("GET /v1/certificates/p1", 200, clitest.HTTPSCertRow).
		On("GET /v1/certificates/p1", 200, served)

	got := w.Run("cert", "issue", "sesam-1")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "sesam-1 now uses certificate p1, valid until 2026-03-31T12:00:00Z (in 30d)\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}

	w = clitest.New(t).On("POST /v1/certificates/p0/rotate", 201, clitest.HTTPSCertRow).
		On("GET /v1/certificates/p1", 200, failed)
	got = w.Run("cert", "rotate", "p0")
	if got.Code != usage.ExitUnmet || !strings.Contains(got.Err, "it shows another one") {
		t.Errorf("got %+v, want exit code %d and %q in the message", got, usage.ExitUnmet, "it shows another one")
	}
}

// The reason for a delay is printed once while it stays the same.
func TestCertificateDelayIsReported(t *testing.T) {
	served := strings.Replace(clitest.HTTPSCertRow, "installing", "active", 1)
	for row, wantText := range map[string]string{
		`{"name":"sesam-1","mode":"maintenance","status":"online"}`: "sesam-1 is in maintenance",
		`{"name":"sesam-1","mode":"active","status":"offline","reason":"no node could reach ` +
			`it","server":{"carrier":""}}`: "sesam-1 is offline: no node could reach it",
		`{"name":"sesam-1","mode":"active","status":"offline","reason":"another ` +
			`certificate","server":{"carrier":"near"}}`: "",
	} {
		w := clitest.New(t).On("POST /v1/certificates", 201, clitest.HTTPSCertRow).On("GET /v1/nodes/sesam-1", 200, row)
		w.On("GET /v1/certificates/p1", 200, clitest.HTTPSCertRow).
			On("GET /v1/certificates/p1", 200, clitest.HTTPSCertRow).
			On("GET /v1/certificates/p1", 200, served)

		if wantText != "" {
			wantText += "; the certificate will be installed afterwards\n"
		}
		got := w.Run("cert", "issue", "sesam-1")
		if got.Code != 0 || got.Err != wantText {
			t.Errorf("%s: got %+v, want exit code 0 and the message %q", row, got, wantText)
		}
	}
}

func TestCertificateImport(t *testing.T) {
	dir := t.TempDir()
	file := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	cert := file("crt", "C")
	huge := file("huge", strings.Repeat("x", 2<<20))
	w := clitest.New(t).On("POST /v1/certificates", 201, clitest.HTTPSCertRow)
	w.Stdin = "K"

	got := w.Run("cert", "import", "sesam-1", "--cert", cert, "--key", "-", "--wait=false")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := `POST /v1/certificates {"certificate":"C","key":"K","node":"sesam-1"}`; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}

	for _, bad := range []string{
		"cert import",
		"cert import sesam-1",
		"cert import sesam-1 --cert " + cert,
		"cert issue",
		"cert rotate a b",
		"cert import sesam-1 --key x --cert " + filepath.Join(dir, "none"),
		"cert import sesam-1 --key " + huge + " --cert " + cert,
	} {
		w := clitest.New(t)
		got := w.Run(strings.Fields(bad)...)
		if got.Code != usage.ExitUsage || got.Err == "" {
			t.Errorf("%s: got %+v, want exit code %d and a message", bad, got, usage.ExitUsage)
		}
		if len(w.Requests) > 0 {
			t.Errorf("%s: got %q, want no request", bad, w.Requests)
		}
	}
}

// The manager's warning about a chain is printed, and the import succeeds.
func TestCertificateImportWarns(t *testing.T) {
	row := strings.Replace(clitest.HTTPSCertRow, `"fingerprint"`, `"warning":"one is missing","fingerprint"`, 1)
	w := clitest.New(t).On("POST /v1/certificates", 201, row)

	file := filepath.Join(t.TempDir(), "both.pem")
	if err := os.WriteFile(file, []byte("pem"), 0o600); err != nil {
		t.Fatal(err)
	}

	got := w.Run("cert", "import", "sesam-1", "--cert", file, "--key", file, "--wait=false")
	want := "warning: one is missing\n"
	if got.Code != 0 || got.Err != want {
		t.Errorf("got %+v, want exit code 0 and %q", got, want)
	}
}
