package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/test/sesamsim"
)

// writePair writes a new certificate and key under the names of a real server and returns the
// fingerprint.
func writePair(t *testing.T, dir string) string {
	t.Helper()
	c, err := sesamsim.SelfSigned("a pair")
	if err != nil {
		t.Fatal(err)
	}

	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}

	write(
		t,
		filepath.Join(dir, "sesam.https.crt"),
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})),
	)

	write(
		t,
		filepath.Join(dir, "sesam.https.key"),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	)

	return sesamsim.Fingerprint(c)
}

func write(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// servedFingerprint returns the fingerprint that a new connection gets.
func (env *testEnv) servedFingerprint() string {
	env.Helper()
	return env.fingerprintAt(env.url())
}

func (env *testEnv) fingerprintAt(url string) string {
	env.Helper()
	d := tls.Dialer{
		Config: &tls.Config{InsecureSkipVerify: true},
	} //nolint:gosec // the test compares the certificate itself

	conn, err := d.DialContext(context.Background(), "tcp", strings.TrimPrefix(url, "https://"))
	if err != nil {
		env.Fatal(err)
	}
	defer conn.Close()

	return sesamsim.Fingerprint(&tls.Certificate{
		Certificate: [][]byte{conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw},
	})
}

func TestSelfSignedCertificatePerStart(t *testing.T) {
	dir := t.TempDir()
	seen := map[string]bool{}
	for range 3 {
		env := newTestEnv(t, "--data-dir="+dir)
		seen[env.servedFingerprint()] = true
		if f := env.servedFingerprint(); !seen[f] {
			t.Error("the certificate changes while the server runs")
		}

		env.end()
	}

	if len(seen) != 3 {
		t.Errorf("%d certificates in three starts", len(seen))
	}
}

// TestCertificatePlaces checks the locations in the order of a real server.
func TestCertificatePlaces(t *testing.T) {
	dir := t.TempDir()
	flag := filepath.Join(dir, "flag")
	ini := filepath.Join(dir, "ini", "ssl")
	named := filepath.Join(dir, "named")
	envDir := filepath.Join(dir, "env")
	env := newTestEnv(t, "--data-dir="+dir)
	own := env.servedFingerprint()

	reload := func(want, where string) {
		t.Helper()
		env.post(controlPath+"reload", "").wantJSON(`{"fingerprint":"` + want + `"}`)
		if got := env.servedFingerprint(); got != want {
			t.Errorf("%s: served %s, want %s", where, got, want)
		}
	}

	fEnv := writePair(t, envDir)
	t.Setenv("SESAM_SSL_CERT", filepath.Join(envDir, "sesam.https.crt"))
	t.Setenv("SESAM_SSL_KEY", filepath.Join(envDir, "sesam.https.key"))

	if env.servedFingerprint() != own {
		t.Error("a pair was taken before the reload")
	}

	reload(fEnv, "environment")
	fNamed := writePair(t, named)
	write(t, filepath.Join(dir, "ini", "sm.ini"), "[OTHER]\ngv_ro_ssl=/nowhere\n[PATHES]\n gv_ro_ssl = "+named+"\n")
	reload(fNamed, "sm.ini")
	reload(writePair(t, ini), "ini directory")
	reload(writePair(t, ini), "ini directory, replaced")
	env.get("clients").wantColumn("id", `[0]`) // sessions and connections survive
	env.end()
	fFlag := writePair(t, flag)

	env = newTestEnv(t, "--data-dir="+dir, "-z="+filepath.Join(flag, "sesam.https.crt"),
		"-k="+filepath.Join(flag, "sesam.https.key"))
	if got := env.servedFingerprint(); got != fFlag {
		t.Errorf("flag: served %s, want %s", got, fFlag)
	}
}

// TestUnusableCertificate checks that after a failed reload the old certificate stays, and that
// after a start with an unusable one a self-signed one is used.
func TestUnusableCertificate(t *testing.T) {
	dir := t.TempDir()
	ssl := filepath.Join(dir, "ini", "ssl")
	good := writePair(t, ssl)
	env := newTestEnv(t, "--data-dir="+dir)

	key, err := os.ReadFile(filepath.Join(ssl, "sesam.https.key"))
	if err != nil {
		t.Fatal(err)
	}

	for name, sendWrong := range map[string]func(){
		"no key": func() { os.Remove(filepath.Join(ssl, "sesam.https.key")) },
		"other key": func() {
			writePair(t, ssl)
			write(t, filepath.Join(ssl, "sesam.https.key"), string(key))
		},
		"no PEM": func() { write(t, filepath.Join(ssl, "sesam.https.crt"), "nonsense") },
		"empty files": func() {
			write(t, filepath.Join(ssl, "sesam.https.crt"), "")
			write(t, filepath.Join(ssl, "sesam.https.key"), "")
		},
	} {
		sendWrong()
		env.post(controlPath+"reload", "").wantError(http.StatusBadRequest, "CLIENT_ERROR_BAD_REQUEST")
		if env.servedFingerprint() != good {
			t.Errorf("%s: the old certificate is gone", name)
		}
	}

	env.end()
	_, err = newServer(defaults(t, "--data-dir="+dir, "--strict"), time.Now, hclog.NewNullLogger())
	if err == nil || !strings.Contains(err.Error(), "the certificate cannot be used") {
		t.Errorf("--strict: got %v, want no start", err)
	}
	if env = newTestEnv(t, "--data-dir="+dir); env.servedFingerprint() == good {
		t.Error("an unusable certificate is in use")
	}
}

// TestNoResumption checks that TLS sessions aren't resumed, because they would keep the old
// certificate.
func TestNoResumption(t *testing.T) {
	env := newTestEnv(t)
	tr := &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true, ClientSessionCache: tls.NewLRUClientSessionCache(8)},
	} //nolint:gosec // self-signed
	for range 3 {
		r, err := http.NewRequestWithContext(context.Background(), "GET", env.base+v1, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := tr.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			t.Error(err)
		}

		resp.Body.Close()
		if resp.TLS.DidResume {
			t.Error("a connection was resumed")
		}
	}
}

func TestOnePortForBoth(t *testing.T) {
	env := newTestEnv(t)
	plain := *env
	plain.base = "http" + strings.TrimPrefix(env.base, "https")
	for range 3 {
		env.get("clients").wantColumn("id", `[0]`)
		plain.get("clients").wantColumn("id", `[0]`)
		plain.post("clients/find/", `{"id":0}`).wantColumn("id", `[0]`)
	}

	id := plain.as(nil).post("auth/login", goodLogin).object()["sessionId"].(string)
	env.as(header(sessionHeader, id)).get("clients").wantColumn("id", `[0]`)

	only := newTestEnv(t, "--https-only")
	only.get("clients").wantColumn("id", `[0]`)
	only.base = "http" + strings.TrimPrefix(only.base, "https")
	if a, err := only.try("GET", "clients", ""); err == nil {
		t.Errorf("plain http was answered: %d %s", a.status, a.text)
	}
}

// TestInvalidConnections checks that garbage and silent connections block neither the server nor
// its shutdown.
func TestInvalidConnections(t *testing.T) {
	env := newTestEnv(t)
	address := strings.TrimPrefix(env.url(), "https://")
	var d net.Dialer
	for _, first := range []string{"", "\x16", "\x16\x03\x01garbage garbage", "\x00\x01", "GET", "NONSENSE\r\n\r\n"} {
		conn, err := d.DialContext(context.Background(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write([]byte(first)); err != nil {
			t.Fatal(err)
		}
	}

	env.get("clients").wantColumn("id", `[0]`)
	silent, err := d.DialContext(context.Background(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()

	env.end()
	if err := silent.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	_, err = silent.Read(make([]byte, 1))
	if err == nil || isTimeout(err) {
		t.Errorf("a silent connection outlived the server: %v", err)
	}
}

func isTimeout(err error) bool {
	t, ok := err.(net.Error) //nolint:errorlint // the error of a Read, which is never wrapped
	return ok && t.Timeout()
}

// TestSlowRequest checks that a request may arrive byte by byte.
func TestSlowRequest(t *testing.T) {
	env := newTestEnv(t)
	var d net.Dialer
	conn, err := d.DialContext(context.Background(), "tcp", strings.TrimPrefix(env.url(), "https://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	// One byte at a time.
	for _, b := range []byte("GET /sep/api/ HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n") {
		if _, err := conn.Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
	}

	all, err := io.ReadAll(conn)
	if err != nil || !strings.HasPrefix(string(all), "HTTP/1.1 200 OK") {
		t.Errorf("got %v %.80s, want no error and all to begin with %q", err, all, "HTTP/1.1 200 OK")
	}
}

func TestListenFails(t *testing.T) {
	env := newTestEnv(t)
	o := defaults(t, "--data-dir="+t.TempDir())
	o.listen = strings.TrimPrefix(env.url(), "https://")
	if _, err := newServer(o, time.Now, nullLogger()); err == nil {
		t.Fatal("two servers share a port")
	}

	// The failed start has released everything.
	o.listen = "127.0.0.1:0"
	s, err := newServer(o, time.Now, nullLogger())
	if err != nil {
		t.Fatal(err)
	}

	s.serve()
	if err := s.close(); err != nil {
		t.Error(err)
	}
}
