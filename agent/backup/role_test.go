package backup_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/agent/backup/kopia"
	"bcm/agent/roletest"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// testEnv is a storage and the role on node n1 with the real engine.
type testEnv struct {
	*storagetest.Storage
	role *backup.Role
	real backup.Engine
}

func newTestEnv(t *testing.T) *testEnv {
	t.Helper()
	r := &testEnv{Storage: storagetest.Start(t, disk.Options{})}
	r.Allow("n1", "ns", storage.Read|storage.Write)
	engine := kopia.New(kopia.Options{})

	t.Cleanup(func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})

	r.real = engine
	r.role = backup.New(backup.Config{
		Engine:   engine,
		Identity: r.Holder("n1"),
		CacheDir: t.TempDir(),
		Log:      hclog.NewNullLogger(),
	})

	return r
}

func (r *testEnv) order(kind fsm.OrderKind, id string) fsm.Order {
	return fsm.Order{
		ID:      id,
		Kind:    kind,
		Role:    fsm.RoleBackupManager,
		Attempt: 1,
		Fence:   fsm.Fence{Index: 1},
		Client:  "c1",
		Task:    id,
		Repository: &fsm.RepositoryAccess{
			Namespace: "ns",
			Password:  "secret",
			Storages:  []fsm.Peer{{ID: storagetest.ID, Address: strings.TrimPrefix(r.URL, "https://")}},
		},
	}
}

func (r *testEnv) backupOf(id string, paths ...string) fsm.Order {
	o := r.order(fsm.BackupOrder, id)
	o.Source = &fsm.Source{Paths: paths}
	return o
}

func tree(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"a", "b/c"} {
		path := filepath.Join(dir, name)
		err := errors.Join(
			os.MkdirAll(filepath.Dir(path), 0o755),
			os.WriteFile(path, []byte("content of "+name), 0o600),
		)
		if err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

func TestRoleContract(t *testing.T) {
	roletest.Run(t, func(t *testing.T) roletest.Subject {
		r := newTestEnv(t)
		return roletest.Subject{
			Role:            r.role,
			ReportsProgress: true,
			Order:           func(t *testing.T, id string) fsm.Order { return r.backupOf(id, tree(t)) },
			LongOrder: func(_ *testing.T, id string) fsm.Order {
				o := r.order(fsm.BackupOrder, id)
				o.Source = &fsm.Source{Command: []string{"sleep", "60"}, Name: "nothing"}
				return o
			},
		}
	})
}

func TestRoleOrders(t *testing.T) {
	r := newTestEnv(t)
	do := func(o fsm.Order) (fsm.Outcome, error) {
		return r.role.Do(t.Context(), o, func(fsm.Progress) {})
	}
	dir := tree(t)

	stored, err := do(r.backupOf("b1", dir))
	noError(t, err)
	if stored.Snapshot == "" {
		t.Fatal("backup: stored.Snapshot: got none, want one")
	}
	wantEqual(t, "backup: stored.Stats.Files", stored.Stats.Files, 2)
	wantEqual(t, "backup: stored.Stats.Bytes", stored.Stats.Bytes, 26)
	wantEqual(t, "backup: stored.Stats.NewFiles", stored.Stats.NewFiles, 2)
	if stored.Stats.NewBytes == 0 {
		t.Fatal("backup: stored.Stats.NewBytes: got 0, want more")
	}
	wantEqual(t, "backup: len(stored.Warnings)", len(stored.Warnings), 0)

	restore := r.order(fsm.RestoreOrder, "j1")
	target := filepath.Join(t.TempDir(), "there")
	restore.Snapshot = stored.Snapshot
	restore.Restore = &fsm.Restore{Path: "/b", Target: target, Overwrite: fsm.Never}
	out, err := do(restore)

	got, readErr := os.ReadFile(filepath.Join(target, "c"))
	noError(t, err)
	noError(t, readErr)
	wantEqual(t, "restore: got", string(got), "content of b/c")
	wantEqual(t, "restore: out.Stats.Files", out.Stats.Files, 1)

	verify := r.order(fsm.VerifyOrder, "j2")
	verify.Snapshot, verify.Percent = stored.Snapshot, 100
	out, err = do(verify)
	noError(t, err)
	wantEqual(t, "verify: out.Stats.Files", out.Stats.Files, 2)
	wantEqual(t, "verify: out.Stats.Bytes", out.Stats.Bytes, 26)

	forget := r.order(fsm.ForgetOrder, "j3")
	forget.Snapshot = stored.Snapshot
	for range 2 { // the second time, the snapshot is gone already
		if out, err = do(forget); err != nil {
			t.Errorf("forget: %+v, %v", out, err)
		}
	}

	if _, err = do(verify); !errors.Is(err, backup.ErrNotFound) {
		t.Errorf("verify a deleted snapshot: %v", err)
	}

	other := forget
	other.Repository = &fsm.RepositoryAccess{
		Namespace: "empty",
		Password:  "secret",
		Storages:  forget.Repository.Storages,
	}

	r.Allow("n1", "empty", storage.Read|storage.Write)
	if out, err = do(other); err != nil {
		t.Errorf("forget without a repository: %+v, %v", out, err)
	}
}

func TestRoleReportsMissingPaths(t *testing.T) {
	r := newTestEnv(t)
	out, err := r.role.Do(t.Context(), r.backupOf("b1", tree(t), "/no/such/place"), func(fsm.Progress) {})
	noError(t, err)
	if out.Snapshot == "" {
		t.Fatal("out.Snapshot: got none, want one")
	}
	wantEqual(t, "out.Stats.Warnings", out.Stats.Warnings, 1)
	wantEqual(t, "out.Missing", out.Missing, 1)
	wantEqual(t, "len(out.Warnings)", len(out.Warnings), 1)
	if !strings.HasPrefix(out.Warnings[0], "/no/such/place: ") {
		t.Fatalf("got %q, want it to begin with %q", out.Warnings[0], "/no/such/place: ")
	}

	out, err = r.role.Do(t.Context(), r.backupOf("b2", "/no/such/place"), func(fsm.Progress) {})
	if !errors.Is(err, backup.ErrSource) || out.Snapshot != "" {
		t.Errorf("%+v, %v", out, err)
	}
}

// A second repository in the namespace would have other keys than the backups that come back.
func TestNoRepositoryIsCreatedDuringRefill(t *testing.T) {
	r := newTestEnv(t)
	during := r.backupOf("b1", tree(t))
	during.Repository.Refilling = true

	_, err := r.role.Do(t.Context(), during, func(fsm.Progress) {})
	blobs := r.Store.Stored("ns").Blobs
	if err == nil || blobs > 0 {
		t.Fatalf("got %d blobs and the error %v, want an error and no blobs", blobs, err)
	}

	for _, o := range []fsm.Order{r.backupOf("b2", tree(t)), during} {
		if _, err := r.role.Do(t.Context(), o, func(fsm.Progress) {}); err != nil {
			t.Errorf("backup %s: got %v, want success once the repository may exist", o.ID, err)
		}
	}
}

// Also without a remembered key, the order says whether the cluster knows backups.
func TestEmptyStorageIsNoPermission(t *testing.T) {
	r := newTestEnv(t)
	forget := r.order(fsm.ForgetOrder, "j1")
	forget.Snapshot = "0123456789abcdef0123456789abcdef"

	for _, o := range []fsm.Order{
		r.backupOf("b1", tree(t)), forget, r.order(fsm.PruneOrder, "j2"), r.order(fsm.VerifyOrder, "j3"),
	} {
		o.Repository.HasBackups = true
		_, err := r.role.Do(t.Context(), o, func(fsm.Progress) {})
		blobs := r.Store.Stored("ns").Blobs
		if err == nil || blobs > 0 {
			t.Fatalf("%s: got %d blobs and the error %v, want an error and no blobs", o.Kind, blobs, err)
		}
		if o.Kind == fsm.BackupOrder && !strings.Contains(err.Error(), "bcm client update c1 --new-repository") {
			t.Errorf("the error names no way out: %v", err)
		}
	}
}

func TestInvalidOrders(t *testing.T) {
	r := newTestEnv(t)
	for name, change := range map[string]func(*fsm.Order){
		"no password": func(o *fsm.Order) { o.Repository.Password = "" },
		"no storage":  func(o *fsm.Order) { o.Repository.Storages = nil },
		"no address":  func(o *fsm.Order) { o.Repository.Storages[0].Address = "" },
		"no source":   func(o *fsm.Order) { o.Source = nil },
		"no snapshot": func(o *fsm.Order) {
			o.Kind = fsm.RestoreOrder
			o.Restore = &fsm.Restore{Target: "/x"}
		},
		"nothing to verify": func(o *fsm.Order) { o.Kind = fsm.VerifyOrder },
		"nothing to forget": func(o *fsm.Order) { o.Kind = fsm.ForgetOrder },
	} {
		o := r.backupOf("b1", t.TempDir())
		change(&o)
		if out, err := r.role.Do(t.Context(), o, func(fsm.Progress) {}); err == nil {
			t.Errorf("%s: %+v", name, out)
		}
	}
}

// The backup manager may receive an order before the storage knows about it. The backup must
// still succeed.
func TestStorageLearnsOfOrderLate(t *testing.T) {
	r := newTestEnv(t)
	r.Allow("n1", "ns", 0) // version 2 of the grants, without access for this node
	o := r.backupOf("b1", tree(t))
	o.Fence = fsm.Fence{Index: 3}
	refused := make(chan struct{})
	once := sync.OnceFunc(func() { close(refused) })

	r.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			next.ServeHTTP(w, req)
			once()
		})
	})

	done := make(chan error, 1)
	go func() {
		_, err := r.role.Do(t.Context(), o, func(fsm.Progress) {})
		done <- err
	}()

	<-refused
	r.Allow("n1", "ns", storage.Read|storage.Write)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestPruneRefusesAListOfSnapshots(t *testing.T) {
	r := newTestEnv(t)
	o := r.order(fsm.PruneOrder, "job")
	o.Expected = []string{"0123456789abcdef0123456789abcdef"}

	_, err := r.role.Do(t.Context(), o, func(fsm.Progress) {})
	if err == nil || !strings.Contains(err.Error(), "which backups to keep") {
		t.Errorf("got %v, want the refusal of an incomplete order", err)
	}
}

func TestRefusedChecksAreTriedAgain(t *testing.T) {
	r := newTestEnv(t)
	r.Allow("n1", "ns", 0)

	for kind, want := range map[fsm.OrderKind]bool{fsm.VerifyOrder: true, fsm.PruneOrder: false} {
		_, err := r.role.Do(t.Context(), r.order(kind, "job"), func(fsm.Progress) {})
		if !errors.Is(err, backup.ErrForbidden) || errors.Is(err, agent.ErrTryAgain) != want {
			t.Errorf("%s: got %v, want a refusal that is tried again: %v", kind, err, want)
		}
	}
}

// The agent must recognise it, or a run fails for good when its node has seemed offline for a moment.
func TestRunsReportALostGrant(t *testing.T) {
	r := newTestEnv(t)
	stored, err := r.role.Do(t.Context(), r.backupOf("b1", tree(t)), func(fsm.Progress) {})
	noError(t, err)
	r.Allow("n1", "ns", 0)

	for _, kind := range []fsm.OrderKind{fsm.BackupOrder, fsm.RestoreOrder, fsm.VerifyOrder, fsm.PruneOrder} {
		o := r.backupOf("run", tree(t))
		o.Kind, o.Snapshot = kind, stored.Snapshot
		o.Restore = &fsm.Restore{Path: "/", Target: t.TempDir(), Overwrite: fsm.Never}

		if _, err := r.role.Do(t.Context(), o, func(fsm.Progress) {}); !errors.Is(err, blob.ErrNoGrant) {
			t.Errorf("%s: got %v, want %v", kind, err, blob.ErrNoGrant)
		}
	}
}

func TestStorageIdentityIsChecked(t *testing.T) {
	r := newTestEnv(t)
	o := r.backupOf("b1", tree(t))
	o.Repository.Storages[0].ID = "another" // but the address belongs to a different storage
	ctx, cancel := context.WithCancelCause(t.Context())
	o.Source.Paths = []string{t.TempDir()}
	done := make(chan error, 1)

	go func() {
		_, err := r.role.Do(ctx, o, func(fsm.Progress) {})
		done <- err
	}()

	time.AfterFunc(300*time.Millisecond, func() { cancel(agent.ErrCancelled) })
	if err := <-done; !errors.Is(err, backup.ErrCanceled) {
		t.Errorf("%v", err)
	}
	if got := r.Server.Traffic().Requests.Load(); got != 0 {
		t.Errorf("%d requests reached the wrong storage", got)
	}
}

// wantEqual ends the test unless a value is the wanted one.
func wantEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}
}
