package providers

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/pki"
)

// Server is a running provider.
type Server struct {
	URL string
	CA  string // PEM

	t    testing.TB
	dir  string // has ca.pem, cert.pem and key.pem
	stop func()
}

func newServer(t testing.TB, host string) *Server {
	t.Helper()

	ca, err := pki.NewCA("company", time.Now())
	check(t, err)

	pair, err := ca.NewPair([]string{host}, time.Now(), time.Hour)
	check(t, err)

	s := &Server{CA: string(ca.CertPEM()), t: t, dir: t.TempDir()}
	s.write("ca.pem", s.CA)
	s.write("cert.pem", string(pair.CertPEM))
	s.write("key.pem", string(pair.KeyPEM()))

	return s
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *Server) path(name string) string { return filepath.Join(s.dir, name) }

func (s *Server) write(name, text string) {
	check(s.t, os.WriteFile(s.path(name), []byte(text), 0o600))
}

// TLS returns a configuration that trusts the server.
func (s *Server) TLS() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.CA))

	return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
}

// program returns the path of a program, or skips the test.
func program(t testing.TB, name string) string {
	t.Helper()
	for _, candidate := range []string{name, "/usr/sbin/" + name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}

	t.Skip(name + " is not installed; see docs/contributing/testing.md")

	return ""
}

func (s *Server) run(name string, args ...string) {
	s.t.Helper()
	if out, err := exec.CommandContext(s.t.Context(), program(s.t, name), args...).CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// start runs the server, and waits until it listens at an address.
func (s *Server) start(address, name string, args ...string) {
	s.t.Helper()

	var log bytes.Buffer
	cmd := exec.CommandContext(s.t.Context(), program(s.t, name), args...)
	cmd.Stdout = &log
	cmd.Stderr = &log
	cmd.WaitDelay = time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	input, err := cmd.StdinPipe() // Samba ends at the end of its input
	check(s.t, err)
	check(s.t, cmd.Start())

	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // it is killed
		close(ended)
	}()

	s.stop = sync.OnceFunc(func() {
		_, _ = input.Close(), cmd.Process.Kill() // it may have ended
		<-ended
	})
	s.t.Cleanup(func() {
		if s.stop(); s.t.Failed() {
			s.t.Logf("%s has logged:\n%s", name, &log)
		}
	})

	for tick := time.Tick(20 * time.Millisecond); ; {
		if conn, err := new(net.Dialer).DialContext(s.t.Context(), "tcp", address); err == nil {
			check(s.t, conn.Close())
			return
		}

		select {
		case <-ended:
			s.t.Fatalf("%s has ended:\n%s", name, &log)
		case <-tick:
		}
	}
}

// Stop kills the server.
func (s *Server) Stop() { s.stop() }
