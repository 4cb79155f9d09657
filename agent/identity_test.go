package agent

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/pki"
)

// authority signs certificates for the nodes of one cluster.
type authority struct {
	*pki.CA
	id    string
	life  time.Duration
	fails atomic.Int64
	given atomic.Int64
}

func newAuthority(t *testing.T, cluster string) *authority {
	t.Helper()
	ca, err := pki.NewCA(cluster, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	return &authority{CA: ca, life: time.Hour}
}

func (a *authority) Renew(_ context.Context, csr []byte) (cert, ca []byte, err error) {
	if a.fails.Add(-1) >= 0 {
		return nil, nil, fsm.Errorf(fsm.Unavailable, "no leader")
	}

	a.given.Add(1)
	id := pki.Identity{
		Cluster: a.Cluster(),
		Kind:    pki.Agent,
		ID:      a.id,
		Roles:   []string{fsm.RoleStorage},
	}

	cert, err = a.Sign(csr, id, nil, time.Now(), a.life)
	return cert, a.CertPEM(), err
}

// admit makes a node a member of the cluster.
func (a *authority) admit(t *testing.T, i *Identity) {
	t.Helper()
	a.id = i.ID()
	csr, err := i.SigningRequest()
	if err != nil {
		t.Fatal(err)
	}

	cert, ca, err := a.Renew(t.Context(), csr)
	if err != nil {
		t.Fatal(err)
	}
	if err := i.Accept(a.Cluster(), cert, ca, []fsm.Peer{{ID: "m1", Address: "m1:7444"}}); err != nil {
		t.Fatal(err)
	}
}

func TestIdentityIsStored(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "node")
	i, err := OpenIdentity(dir, "n")
	if err != nil {
		t.Fatal(err)
	}
	if err := i.CheckUsable(time.Now()); !errors.Is(err, pki.ErrNoIdentity) {
		t.Errorf("before it is admitted: got %v, want %v", err, pki.ErrNoIdentity)
	}

	renamed, err := OpenIdentity(dir, "m")
	switch {
	case err != nil:
		t.Errorf("renamed before it is admitted: got %v, want no error", err)
	case renamed.Name() != "m":
		t.Errorf("renamed before it is admitted: Name() = %q, want m", renamed.Name())
	case renamed.ID() != i.ID():
		t.Errorf("renamed before it is admitted: ID() = %q, want %q", renamed.ID(), i.ID())
	}
	if i, err = OpenIdentity(dir, "n"); err != nil {
		t.Fatal(err)
	}

	newAuthority(t, "c1").admit(t, i)
	again, err := OpenIdentity(dir, "another-name")
	if err != nil {
		t.Fatal(err)
	}

	switch {
	case again.ID() != i.ID():
		t.Errorf("again.ID() = %q, want %q", again.ID(), i.ID())
	case again.Name() != "n":
		t.Errorf("again.Name() = %q, want n", again.Name())
	case again.Cluster() != "c1":
		t.Errorf("again.Cluster() = %q, want c1", again.Cluster())
	case !slices.Equal(again.Managers(), i.Managers()):
		t.Errorf("again.Managers() = %+v, want %+v", again.Managers(), i.Managers())
	}

	if err := again.CheckUsable(time.Now()); err != nil {
		t.Error(err)
	}
	if err := again.CheckUsable(time.Now().Add(2 * time.Hour)); !errors.Is(err, ErrExpired) {
		t.Errorf("after its expiry: got %v, want %v", err, ErrExpired)
	}

	info, err := os.Stat(filepath.Join(dir, "key.pem"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("key.pem: got %v %v, want no error and info.Mode().Perm() 0o600", info.Mode(), err)
	}
	want := []fsm.Peer{{ID: "m2", Address: "m2:7444"}}
	if err := again.SetManagers(want); err != nil {
		t.Fatal(err)
	}

	third, err := OpenIdentity(dir, "")
	if err != nil || !slices.Equal(third.Managers(), want) {
		t.Errorf("managers %v, %v", third.Managers(), err)
	}
}

// Certificates of other nodes or clusters are refused and change nothing.
func TestAcceptRefuses(t *testing.T) {
	dir := t.TempDir()
	i, err := OpenIdentity(dir, "n")
	if err != nil {
		t.Fatal(err)
	}

	first := newAuthority(t, "c1")
	first.admit(t, i)
	csr, err := i.SigningRequest()
	if err != nil {
		t.Fatal(err)
	}

	foreign := newAuthority(t, "c2")
	foreign.id = i.ID()
	cert, ca, err := foreign.Renew(t.Context(), csr)
	if err != nil {
		t.Fatal(err)
	}

	first.id = "somebodyelse"
	other, _, err := first.Renew(t.Context(), csr)
	if err != nil {
		t.Fatal(err)
	}

	before := i.Holder.Certificate().SerialNumber
	for name, err := range map[string]error{
		"other cluster": i.Accept("c2", cert, ca, nil),
		"lied about":    i.Accept("c1", cert, ca, nil),
		"other node":    i.Accept("c1", other, first.CertPEM(), nil),
		"nonsense":      i.Accept("c1", []byte("x"), []byte("y"), nil),
	} {
		if err == nil {
			t.Errorf("%s was accepted", name)
		}
	}

	again, err := OpenIdentity(dir, "")
	switch {
	case err != nil:
		t.Errorf("changed: got %v, want no error", err)
	case again.Cluster() != "c1":
		t.Errorf("changed: again.Cluster() = %q, want c1", again.Cluster())
	case again.Holder.Certificate().SerialNumber.Cmp(before) != 0:
		t.Errorf("changed: serial number %v, want %v",
			again.Holder.Certificate().SerialNumber, before)
	}
}

func TestOpenIdentityRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(dir string) error
		says  string
	}{
		"newer": {
			spoil: func(dir string) error { return edit(dir, func(f *nodeFile) { f.Format = 9 }) },
			says:  "newer version",
		},
		"other": {
			spoil: func(dir string) error { return edit(dir, func(f *nodeFile) { f.ID = "other" }) },
			says:  "directory of another node",
		},
		"keyless": {spoil: func(dir string) error { return os.Remove(filepath.Join(dir, "key.pem")) }, says: "is gone"},
		"broken": {
			spoil: func(dir string) error { return os.WriteFile(filepath.Join(dir, "node.json"), []byte("{"), 0o600) },
			says:  "node.json",
		},
	} {
		dir := t.TempDir()
		i, err := OpenIdentity(dir, "n")
		if err != nil {
			t.Fatal(err)
		}

		newAuthority(t, "c1").admit(t, i)
		if err := c.spoil(dir); err != nil {
			t.Fatal(err)
		}
		_, err = OpenIdentity(dir, "n")
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want an error and %q in the error", name, err, c.says)
		}
	}
}

func edit(dir string, do func(*nodeFile)) error {
	path := filepath.Join(dir, "node.json")
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	var f nodeFile
	if err := json.Unmarshal(data, &f); err != nil {
		return err
	}

	do(&f)
	if data, err = json.Marshal(f); err != nil {
		return err
	}

	return os.WriteFile(path, data, 0o600)
}

// A certificate is renewed in the second half of its life, even if managers fail for a while.
func TestKeepFresh(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		i, err := OpenIdentity(dir, "n")
		if err != nil {
			t.Fatal(err)
		}

		a := newAuthority(t, "c1")
		a.life = 24 * time.Hour
		a.admit(t, i)
		first := i.Holder.Certificate().SerialNumber
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		var renewals atomic.Int64
		go func() { ended <- i.RunRenewal(ctx, a, func() { renewals.Add(1) }, quiet()) }()
		advance(11 * time.Hour)

		if a.given.Load() != 1 {
			t.Errorf("renewed before half of its life")
		}

		a.fails.Store(5)
		advance(11 * time.Hour)
		if a.given.Load() != 2 || i.Holder.Certificate().SerialNumber.Cmp(first) == 0 {
			t.Errorf("%d certificates issued", a.given.Load())
		}

		advance(5 * 24 * time.Hour)
		err = i.CheckUsable(time.Now())
		if err != nil || renewals.Load() < 5 {
			t.Errorf("after five days: %v, %d renewals", err, renewals.Load())
		}

		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// An expired certificate is renewed at once, with frequent retries.
func TestKeepFreshAfterExpiry(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		i, err := OpenIdentity(dir, "n")
		if err != nil {
			t.Fatal(err)
		}

		a := newAuthority(t, "c1")
		a.admit(t, i)
		time.Sleep(14 * 24 * time.Hour)
		a.fails.Store(8)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- i.RunRenewal(ctx, a, nil, quiet()) }()
		advance(2 * time.Minute)

		err = i.CheckUsable(time.Now())
		if err != nil || a.given.Load() != 2 {
			t.Errorf("%v, %d certificates issued", err, a.given.Load())
		}

		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func TestRenewalAfterARestoreOfTheState(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		i, err := OpenIdentity(dir, "n1")
		if err != nil {
			t.Fatal(err)
		}

		ca, cluster := newAuthority(t, "c1"), newFakeCluster()
		ca.life = 24 * time.Hour
		ca.admit(t, i)

		a, err := New(Config{
			Node:     "n1",
			Dir:      dir,
			Cluster:  cluster,
			Identity: i,
			Log:      quiet(),
		})
		if err != nil {
			t.Fatal(err)
		}

		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = a.Run(t.Context()) })
		running.Go(func() { _ = i.RunRenewal(t.Context(), ca, nil, quiet()) })

		for restores := range int64(3) {
			advance(time.Minute)
			if got := ca.given.Load() - 1; got != restores {
				t.Errorf("got %d renewals, want %d", got, restores)
			}

			cluster.set(func() { cluster.epoch++ })
		}
	})
}

// Timers stand still while a machine sleeps, so the certificate ends earlier than the renewal expects.
func TestRenewalAfterSleep(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		i, err := OpenIdentity(dir, "n")
		if err != nil {
			t.Fatal(err)
		}

		a := newAuthority(t, "c1")
		a.life = 24 * time.Hour
		a.admit(t, i)
		go func() { _ = i.RunRenewal(t.Context(), a, nil, quiet()) }()

		for name, wake := range map[string]func(){
			"a request fails": func() { i.NoticeError(errors.New("expired certificate")) },
			"nothing happens": func() { advance(10 * time.Second) },
		} {
			synctest.Wait()
			(&authority{CA: a.CA, life: time.Second}).admit(t, i)
			advance(2 * time.Second)

			wake()
			synctest.Wait()

			if err := i.CheckUsable(time.Now()); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
