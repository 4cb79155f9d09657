package sesam_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/agent/sesam"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// startOnHost starts a simulated server with a directory "ini" and a cluster with an agent on the
// server's host. change may modify the agent's configuration.
func startOnHost(t *testing.T, change func(*sesam.Host)) (*cluster, *server, sesam.Host) {
	t.Helper()
	ini := t.TempDir()
	s := startServer(t, "--ini-dir", ini)
	at := slices.Index(s.args, "--data-dir")

	host := sesam.Host{
		IniDir:         ini,
		Reload:         []string{s.args[0], "reload", "--data-dir", s.args[at+1]},
		PresentTimeout: 10 * time.Second,
	}
	if change != nil {
		change(&host)
	}

	c := newClusterOn(t, host)
	c.add("v1", s)
	via := "m1"
	c.do("user:chief", &command.UpdateServer{ID: "v1", Via: &via})

	return c, s, host
}

// issue orders a new certificate for the server and waits until the job has ended.
func (c *cluster) issue(ca *pki.CA, id string) (pki.Pair, *fsm.Job) {
	c.t.Helper()
	p, err := ca.NewPair([]string{"127.0.0.1"}, time.Now(), pki.HTTPSLifetime)
	if err != nil {
		c.t.Fatal(err)
	}

	c.do("user:chief", &command.InstallKeyPair{
		Job: "job-" + id,
		Certificate: fsm.Certificate{
			ID:          id,
			Node:        "v1",
			NotBefore:   table.At(p.Leaf.NotBefore),
			NotAfter:    table.At(p.Leaf.NotAfter),
			PEM:         p.CertPEM,
			Sealed:      c.seal(string(p.KeyPEM())),
			Fingerprint: p.Fingerprint(),
		},
	})

	var job *fsm.Job
	c.until("the order for "+id+" ends", func(v *fsm.View) bool {
		job, _ = v.Jobs.Get("job-" + id)
		return job.Status.Ended()
	})

	return p, job
}

func newCA(t *testing.T) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA("cl", time.Now())
	if err != nil {
		t.Fatal(err)
	}

	return ca
}

// offline counts how often the server is offline until stop is closed.
func (c *cluster) offline(stop <-chan struct{}) <-chan int {
	count := make(chan int, 1)
	go func() {
		n := 0
		for {
			v := c.view()
			node, ok := v.Nodes.Get("v1")
			if ok && node.Status == fsm.Offline {
				n++
			}

			select {
			case <-v.Stale():
			case <-stop:
				count <- n
				return
			}
		}
	}()

	return count
}

func TestCertificateInstallation(t *testing.T) {
	t.Parallel()

	c, s, host := startOnHost(t, nil)
	ca := newCA(t)
	stop := make(chan struct{})
	away := c.offline(stop)

	for _, id := range []string{"p1", "p2"} {
		p, job := c.issue(ca, id)
		if job.Status != fsm.Succeeded {
			t.Fatalf("%s: %s: got %s, want job.Status %q", id, job.Status, job.Error, fsm.Succeeded)
		}
		if got := c.fingerprint(s); got != p.Fingerprint() {
			t.Errorf("%s: the server presents %s, want %s", id, got, p.Fingerprint())
		}

		server, _ := c.view().Servers.Get("v1")
		if server.Fingerprint != p.Fingerprint() || server.KeyPair.Certificate != id {
			t.Errorf("%s: the cluster has %s, %+v", id, server.Fingerprint, server.KeyPair)
		}
	}

	s.call("POST", "/sep/api/v2/clients/create", map[string]any{"name": "after"}, nil)
	c.until("the server is still monitored", func(v *fsm.View) bool {
		_, ok := v.RemoteObject("v1", fsm.ServerClient, "after")
		return ok
	})

	close(stop)
	if n := <-away; n > 0 {
		t.Errorf("the server was offline %d times", n)
	}

	for name, want := range map[string]int{
		"sesam.https.crt":              1,
		"sesam.https.key":              1,
		"bcm-previous/sesam.https.crt": 1,
		"bcm-previous/sesam.https.key": 1,
		"bcm-before":                   0,
	} {
		info, err := os.Stat(filepath.Join(host.IniDir, "ssl", name))
		if want == 0 {
			if !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s still exists: got %v, want %v", name, err, fs.ErrNotExist)
			}
			continue
		}

		if err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: got %v, %v, want no error and info.Mode() 0o600", name, info, err)
		}
	}

	s.kill()
	_, job := c.issue(ca, "p3")
	if job.Status != fsm.Failed || !strings.Contains(job.Error, "nothing was installed") {
		t.Errorf("with the server stopped: got %+v, want Status %q and %q in Error",
			job, fsm.Failed, "nothing was installed")
	}
}

// If the server doesn't load its new certificate, the previous state is restored, whether or
// not it had a certificate in its directory.
func TestCertificateRollback(t *testing.T) {
	t.Parallel()

	var lame bool
	dir := t.TempDir()
	switchable := filepath.Join(dir, "reload")
	c, s, host := startOnHost(t, func(h *sesam.Host) {
		script := fmt.Sprintf("#!/bin/sh\ntest -e %q && exit 0\nexec %s\n",
			filepath.Join(dir, "lame"), strings.Join(h.Reload, " "))
		if err := os.WriteFile(switchable, []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}

		h.Reload, h.PresentTimeout = []string{switchable}, time.Second
	})

	toggle := func() {
		if lame = !lame; lame {
			if err := os.WriteFile(filepath.Join(dir, "lame"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		} else if err := os.Remove(filepath.Join(dir, "lame")); err != nil {
			t.Fatal(err)
		}
	}

	ca, self := newCA(t), c.fingerprint(s)
	toggle()
	_, job := c.issue(ca, "p1")
	switch {
	case job.Status != fsm.Failed:
		t.Fatalf("job.Status = %q, want %q: %s", job.Status, fsm.Failed, job.Error)
	case !strings.Contains(job.Error, "did not present"):
		t.Fatalf("job.Error = %q, want it to contain %q", job.Error, "did not present")
	case !strings.Contains(job.Error, "continues with its own"):
		t.Fatalf("job.Error = %q, want it to contain %q", job.Error, "continues with its own")
	}

	left, err := os.ReadDir(filepath.Join(host.IniDir, "ssl"))
	if err != nil || len(left) > 0 {
		t.Errorf("left over: got %v, %v, want no error and no left", left, err)
	}
	if got := c.fingerprint(s); got != self {
		t.Errorf("the server presents %s, want its own %s", got, self)
	}

	toggle()
	good, job := c.issue(ca, "p2")
	if job.Status != fsm.Succeeded {
		t.Fatal(job.Error)
	}

	toggle()
	_, job = c.issue(ca, "p3")
	if job.Status != fsm.Failed || !strings.Contains(job.Error, "was restored and is in use") {
		t.Errorf("%s: got %s, want job.Status %q and %q in job.Error",
			job.Status, job.Error, fsm.Failed, "was restored and is in use")
	}

	data, err := os.ReadFile(filepath.Join(host.IniDir, "ssl", "sesam.https.crt"))
	if err != nil || string(data) != string(good.CertPEM) {
		t.Errorf("the certificate file was not restored: got %v, want no error and data %q", err, string(good.CertPEM))
	}

	server, _ := c.view().Servers.Get("v1")
	switch {
	case c.fingerprint(s) != good.Fingerprint():
		t.Errorf("c.fingerprint(s) = %q, want %q", c.fingerprint(s), good.Fingerprint())
	case server.Fingerprint != good.Fingerprint():
		t.Errorf("server.Fingerprint = %q, want %q", server.Fingerprint, good.Fingerprint())
	case server.KeyPair.Failures != 1:
		t.Errorf("server.KeyPair.Failures = %v, want 1", server.KeyPair.Failures)
	}

	toggle()
	if _, job = c.issue(ca, "p4"); job.Status != fsm.Succeeded {
		t.Errorf("the next certificate: got %s, want job.Status %q", job.Error, fsm.Succeeded)
	}
}

// Files left by an interrupted attempt aren't taken for the previous certificate.
func TestCertificateInstallationAfterCrash(t *testing.T) {
	t.Parallel()

	c, s, host := startOnHost(t, nil)
	ca := newCA(t)
	first, job := c.issue(ca, "p1")
	if job.Status != fsm.Succeeded {
		t.Fatal(job.Error)
	}

	ssl := filepath.Join(host.IniDir, "ssl")
	for from, to := range map[string]string{"sesam.https.crt": "bcm-before", "sesam.https.key": "bcm-before"} {
		data, err := os.ReadFile(filepath.Join(ssl, from))
		if err == nil {
			err = errors.Join(
				os.MkdirAll(filepath.Join(ssl, to), 0o700),
				os.WriteFile(filepath.Join(ssl, to, from), data, 0o600),
			)
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	if err := os.WriteFile(filepath.Join(ssl, "sesam.https.key"), []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	second, job := c.issue(ca, "p2")
	if job.Status != fsm.Succeeded || c.fingerprint(s) != second.Fingerprint() {
		t.Fatalf("%s: %s", job.Status, job.Error)
	}

	data, err := os.ReadFile(filepath.Join(ssl, "bcm-previous", "sesam.https.crt"))
	if err != nil || string(data) != string(first.CertPEM) {
		t.Errorf("the backup is not the previous certificate: got %v, want no error and data %q",
			err, string(first.CertPEM))
	}
}

// If the previous certificate can't be backed up, the new one is still accepted. The backup
// belongs to the server's user, as which a later agent may run.
func TestCertificateBackup(t *testing.T) {
	t.Parallel()

	c, s, host := startOnHost(t, func(h *sesam.Host) {
		if os.Getuid() == 0 {
			if err := os.Chown(h.IniDir, 65534, 65534); err != nil {
				t.Fatal(err)
			}
		}

		before := filepath.Join(h.IniDir, "ssl", "bcm-before") // empty the first time; the command below removes it
		h.Reload = []string{"sh", "-c", fmt.Sprintf("rmdir %q; exec %s", before, strings.Join(h.Reload, " "))}
	})

	ca := newCA(t)
	for i, want := range []fsm.Status{fsm.Warning, fsm.Succeeded} {
		p, job := c.issue(ca, fmt.Sprint("p", i))
		server, _ := c.view().Servers.Get("v1")
		switch {
		case job.Status != want:
			t.Errorf("%d: job.Status = %q, want %q: %s", i, job.Status, want, job.Error)
		case c.fingerprint(s) != p.Fingerprint():
			t.Errorf("%d: c.fingerprint(s) = %q, want %q", i, c.fingerprint(s), p.Fingerprint())
		case server.Fingerprint != p.Fingerprint():
			t.Errorf("%d: server.Fingerprint = %q, want %q", i, server.Fingerprint, p.Fingerprint())
		}
	}

	owner := func(name ...string) uint32 {
		info, err := os.Stat(filepath.Join(append([]string{host.IniDir}, name...)...))
		if err != nil {
			t.Fatal(err)
		}
		return info.Sys().(*syscall.Stat_t).Uid
	}

	for _, name := range []string{"", "sesam.https.crt", "sesam.https.key"} {
		if is := owner("ssl", "bcm-previous", name); is != owner() {
			t.Errorf("bcm-previous/%s belongs to %d", name, is)
		}
	}
}

// A reload command may start a server that keeps the command's output open.
func TestReloadWithBackgroundProcess(t *testing.T) {
	t.Parallel()
	c, _, _ := startOnHost(t, func(h *sesam.Host) {
		h.Reload = []string{"sh", "-c", "sleep 60 & exec " + strings.Join(h.Reload, " ")}
	})
	if _, job := c.issue(newCA(t), "p1"); job.Status != fsm.Succeeded {
		t.Errorf("%s: got %s, want job.Status %q", job.Status, job.Error, fsm.Succeeded)
	}
}

func TestCertificateInstallationErrors(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*sesam.Host)
		says   string
	}{
		"no directory named": {func(h *sesam.Host) { h.IniDir = "" }, "sesam.ini_dir"},
		"no such directory":  {func(h *sesam.Host) { h.IniDir += "/none" }, "not a directory"},
	} {
		t.Run(name, func(t *testing.T) {
			cl, _, _ := startOnHost(t, c.change)
			s, _ := cl.view().Servers.Get("v1")
			if why := s.WhyUncertifiable(); !strings.Contains(why, c.says) {
				t.Errorf("the reason is %q", why)
			}
		})
	}

	for name, c := range map[string]struct{ reload, says string }{
		"no such command":      {"/no/such/command", "not reloaded"},
		"a command that fails": {"false", "exit status 1"},
	} {
		t.Run(name, func(t *testing.T) {
			cl, s, host := startOnHost(t, func(h *sesam.Host) {
				h.Reload, h.PresentTimeout = []string{c.reload}, time.Second
			})
			self := cl.fingerprint(s)

			_, job := cl.issue(newCA(t), "p1")
			if job.Status != fsm.Failed || !strings.Contains(job.Error, c.says) {
				t.Errorf("%s: got %s, want job.Status %q and %q in job.Error",
					job.Status, job.Error, fsm.Failed, c.says)
			}
			_, err := os.Stat(filepath.Join(host.IniDir, "ssl", "sesam.https.key"))
			if !errors.Is(err, fs.ErrNotExist) || cl.fingerprint(s) != self {
				t.Errorf("the new certificate was not removed: %v", err)
			}
		})
	}
}
