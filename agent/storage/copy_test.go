package storage_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

const ns = "ns"

// twoStorages starts two storages of one cluster; the first has some blobs.
func twoStorages(t *testing.T, opt disk.Options) (a, b *storagetest.Storage) {
	t.Helper()
	opt.MinAge = time.Nanosecond
	a = storagetest.Start(t, opt)
	b = a.StartAnother("storage2", opt)
	putSome(t, a)

	return a, b
}

func putSome(t *testing.T, a *storagetest.Storage) {
	t.Helper()
	for i := range 8 {
		put(t, a, fmt.Sprint("p", i), bytes.Repeat([]byte{byte(i)}, 10_000))
	}

	put(t, a, "kopia.repository", []byte("format"))
	put(t, a, "x1", []byte("index"))
	put(t, a, "session", []byte("a mark"))
}

func put(t *testing.T, s *storagetest.Storage, name string, data []byte) {
	t.Helper()
	_, err := s.Backend.Put(backend.Upload{
		Namespace: ns,
		Name:      name,
		Size:      int64(len(data)),
		Sum:       sha256.Sum256(data),
	}, bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
}

// all returns the blobs of a namespace as "name time" and content.
func all(t *testing.T, s *storagetest.Storage, asOf time.Time) map[string]string {
	t.Helper()
	list, err := s.Backend.List(ns, "", asOf)
	if err != nil {
		t.Fatal(err)
	}

	found := map[string]string{}
	for _, info := range list {
		r, err := s.Backend.GetAsOf(ns, info.Name, asOf)
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(r)
		if err := errors.Join(err, r.Close()); err != nil {
			t.Fatal(err)
		}

		found[info.Name] = fmt.Sprintf("%d %x", r.Created.UnixNano(), data)
	}

	return found
}

func same(t *testing.T, what string, want, got map[string]string) {
	t.Helper()
	for name, is := range want {
		if got[name] != is {
			t.Errorf("%s: %s is missing or different", what, name)
		}
	}

	for name := range got {
		if _, ok := want[name]; !ok {
			t.Errorf("%s: %s should not exist", what, name)
		}
	}
}

// file returns the path of a blob's file.
func file(t *testing.T, s *storagetest.Storage, name string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(s.Dir, "blobs", ns, "*", name))
	if err != nil || len(found) != 1 {
		t.Fatalf("%s: %v %v", name, found, err)
	}

	return found[0]
}

// flip changes one byte of a blob's file.
func flip(t *testing.T, s *storagetest.Storage, name string) {
	t.Helper()
	path := file(t, s, name)
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	data[len(data)-1] ^= 1
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestCopyKeepsTimes(t *testing.T) { onEachBackend(t, copyKeepsTimes) }

func copyKeepsTimes(t *testing.T, start startTwo) {
	a, b := start(t, disk.Options{})
	out, err := b.Copy(t.Context(), a, ns)
	noError(t, err)
	wantEqual(t, "out.Copy.Blobs", out.Copy.Blobs, 10)
	wantEqual(t, "out.Stats.Files", out.Stats.Files, 10)
	wantEqual(t, "len(out.Warnings)", len(out.Warnings), 0)

	want := all(t, a, time.Time{})
	delete(want, "session")
	same(t, "the copy", want, all(t, b, time.Time{}))

	middle := time.Now()
	put(t, a, "p9", []byte("later"))
	out, err = b.Copy(t.Context(), a, ns)
	if err != nil || out.Stats.Files != 1 {
		t.Fatalf("the second copy fetched %d blobs: %v", out.Stats.Files, err)
	}

	same(t, "the copy as of before", want, all(t, b, middle))
	out, err = b.Copy(t.Context(), a, ns)
	noError(t, err)
	wantEqual(t, "a copy without changes: out.Stats.Files", out.Stats.Files, 0)
	wantEqual(t, "a copy without changes: out.Copy.Blobs", out.Copy.Blobs, 11)
}

func TestCopyNeedsTheRightToRead(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	_, err := b.Copy(t.Context(), a, ns, func(*fsm.Order) {
		a.Allow(b.ID, ns, 0)
		a.Allow("other", ns, storage.Read)
	})
	if !errors.Is(err, blob.ErrNoGrant) {
		t.Errorf("without a grant: %v", err)
	}
	if _, err := b.Do(t.Context(), fsm.Order{Kind: fsm.CopyOrder}); err == nil {
		t.Error("an order without a repository is carried out")
	}
	if _, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Repository.Storages = nil }); err == nil {
		t.Error("an order without a source is carried out")
	}
}

// The last pack fails only when everything else has had the time to arrive.
func TestCopyFetchesNoIndexBeforeAllPacks(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()

	a.Wrap(func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/p7") {
				<-r.Context().Done()
			}
			h.ServeHTTP(w, r)
		})
	})

	_, err := b.Copy(ctx, a, ns)
	_, hasIndex := all(t, b, time.Time{})["x1"]
	if err == nil || hasIndex {
		t.Errorf("got %v, with the index: %v; want a failed copy without it", err, hasIndex)
	}
}

func TestCopyResumes(t *testing.T) { onEachBackend(t, copyResumes) }

func copyResumes(t *testing.T, start startTwo) {
	a, b := start(t, disk.Options{})
	ctx, cancel := context.WithCancelCause(t.Context())
	stop := errors.New("enough")
	a.Wrap(func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "/p5") {
				cancel(stop)
			}
			h.ServeHTTP(w, r)
		})
	})

	if _, err := b.Copy(ctx, a, ns); !errors.Is(err, stop) {
		t.Fatalf("a copy that was cancelled: %v", err)
	}

	here := len(all(t, b, time.Time{}))
	a.Wrap(nil)
	b.Reopen() // like a crash
	out, err := b.Copy(t.Context(), a, ns)
	if err != nil || int(out.Stats.Files) != 10-here || out.Copy.Blobs != 10 {
		t.Errorf("%d blobs before the copy, %d fetched, %d afterwards: %v", here, out.Stats.Files, out.Copy.Blobs, err)
	}
}

// garblingWriter sends ones instead of the body.
type garblingWriter struct{ http.ResponseWriter }

func (w garblingWriter) Write(p []byte) (int, error) {
	return w.ResponseWriter.Write(bytes.Repeat([]byte{1}, len(p)))
}

func TestCopyFromDamagedSource(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	a.Wrap(func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/p3") {
				w = garblingWriter{w}
			}
			h.ServeHTTP(w, r)
		})
	})

	out, err := b.Copy(t.Context(), a, ns)
	if !errors.Is(err, blob.ErrDamaged) {
		t.Fatalf("from a damaged source: %+v %v", out.Copy, err)
	}
	wantEqual(t, "from a damaged source: out.Copy.Refused", out.Copy.Refused, 1)
	wantEqual(t, "from a damaged source: out.Copy.Blobs", out.Copy.Blobs, 9)
	wantEqual(t, "from a damaged source: len(out.Warnings)", len(out.Warnings), 1)
	if _, err := b.Store.Stat(ns, "p3"); !errors.Is(err, blob.ErrMissing) {
		t.Errorf("the damaged blob was copied: %v", err)
	}

	a, b = twoStorages(t, disk.Options{})
	if _, err := b.Copy(t.Context(), a, ns); err != nil {
		t.Fatal(err)
	}

	want := all(t, b, time.Time{})
	if err := a.Store.Delete(ns, "x1", false); err != nil {
		t.Fatal(err)
	}

	put(t, a, "x1", []byte("another index"))
	out, err = b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = fsm.TrimAll })
	noError(t, err)
	wantEqual(t, "a source with other bytes: out.Copy.Differing", out.Copy.Differing, 1)
	wantEqual(t, "a source with other bytes: len(out.Warnings)", len(out.Warnings), 1)

	same(t, "the copy", want, all(t, b, time.Time{}))
}

func TestCopyTrim(t *testing.T) { onEachBackend(t, copyTrim) }

func copyTrim(t *testing.T, start startTwo) {
	a, b := start(t, disk.Options{KeepDeleted: time.Hour})
	if _, err := b.Copy(t.Context(), a, ns); err != nil {
		t.Fatal(err)
	}

	whole := all(t, b, time.Time{})
	before := time.Now()

	for i, trim := range []fsm.Trim{fsm.TrimNone, fsm.TrimBounded} {
		err := a.Backend.Delete(ns, "p0", false)
		if i == 0 && err != nil {
			t.Fatal(err)
		}
		out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = trim })
		if err != nil || int(out.Copy.Trimmed) != i || int(out.Copy.Extra) != 1-i {
			t.Errorf("trim %q: %+v %v", trim, out.Copy, err)
		}
	}

	for i := 1; i < 6; i++ { // more than a prune removes
		if err := a.Backend.Delete(ns, fmt.Sprint("p", i), false); err != nil {
			t.Fatal(err)
		}
	}

	out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = fsm.TrimBounded })
	noError(t, err)
	wantEqual(t, "a source that lost most: out.Copy.Trimmed", out.Copy.Trimmed, 0)
	wantEqual(t, "a source that lost most: out.Copy.Extra", out.Copy.Extra, 5)
	wantEqual(t, "a source that lost most: len(out.Warnings)", len(out.Warnings), 1)
	out, err = b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = fsm.TrimAll })
	if err != nil || out.Copy.Trimmed != 5 {
		t.Errorf("confirmed by a user: %+v %v", out.Copy, err)
	}

	same(t, "what was trimmed, as of before", whole, all(t, b, before))
}

// Indexes and directories have few bytes, but the data can't be read without them.
func TestCopyKeepsSomeOfEachKind(t *testing.T) { onEachBackend(t, copyKeepsSomeOfEachKind) }

func copyKeepsSomeOfEachKind(t *testing.T, start startTwo) {
	for kind, goes := range map[string][]string{"index": {"x1", "x2"}, "directory": {"q1"}, "data": nil} {
		a, b := start(t, disk.Options{})
		put(t, a, "q1", bytes.Repeat([]byte("d"), 300))
		put(t, a, "q2", bytes.Repeat([]byte("d"), 90))
		put(t, a, "x2", bytes.Repeat([]byte("i"), 40))

		if _, err := b.Copy(t.Context(), a, ns); err != nil {
			t.Fatal(err)
		}

		for _, name := range goes {
			if err := a.Backend.Delete(ns, name, false); err != nil {
				t.Fatal(err)
			}
		}

		bounded := func(o *fsm.Order) { o.Trim = fsm.TrimBounded }
		out, err := b.Copy(t.Context(), a, ns, bounded)
		wantEqual(t, kind+": err", err, nil)
		wantEqual(t, kind+": out.Copy.Trimmed", out.Copy.Trimmed, 0)
		wantEqual(t, kind+": out.Copy.Extra", int(out.Copy.Extra), len(goes))
		if len(goes) > 0 && !strings.Contains(out.Warnings[0], kind+" blobs") {
			t.Fatalf("%s: got the warnings %q, want one about these blobs", kind, out.Warnings)
		}

		put(t, a, "x3", bytes.Repeat([]byte("i"), 45)) // replaces two
		put(t, a, "q3", bytes.Repeat([]byte("d"), 300))
		out, err = b.Copy(t.Context(), a, ns, bounded)
		if err != nil || int(out.Copy.Trimmed) != len(goes) || out.Copy.Extra != 0 {
			t.Errorf("%s, replaced: %+v %q %v", kind, out.Copy, out.Warnings, err)
		}
	}
}

func TestTrimKeepsYoungBlobsWithoutComplaint(t *testing.T) {
	onEachBackend(t, func(t *testing.T, start startTwo) {
		a, b := start(t, disk.Options{})
		put(t, a, "kopia.maintenance", []byte("pruned"))
		_, err := b.Copy(t.Context(), a, ns)
		noError(t, err)

		_, err = b.Backend.Put(backend.Upload{
			Namespace: ns,
			Name:      "p9",
			Size:      1,
			Sum:       sha256.Sum256([]byte("a")),
			Created:   time.Now().AddDate(0, 1, 0), // by a wrong clock
		}, strings.NewReader("a"))
		noError(t, err)

		for i, trim := range []fsm.Trim{fsm.TrimBounded, fsm.TrimAll} {
			noError(t, a.Backend.Delete(ns, fmt.Sprint("p", i), false))

			out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = trim })
			if err != nil || out.Copy.Trimmed != 1 || out.Copy.Extra != 0 || len(out.Warnings) > 0 {
				t.Errorf("%s: got %+v, %q and %v, want one trimmed blob", trim, out.Copy, out.Warnings, err)
			}
			if _, kept := all(t, b, time.Time{})["p9"]; !kept {
				t.Errorf("%s: the young blob is gone", trim)
			}
		}
	})
}

func TestCopyToFullDisk(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	b.Allow("m1", ns, storage.Read)
	b.Quota(ns, 1)
	b.Backend = reopened(t, b, disk.Options{KeepFree: 1 << 60})

	out, err := b.Copy(t.Context(), a, ns)
	if !errors.Is(err, blob.ErrNoRoom) || out.Copy.Blobs != 0 {
		t.Errorf("a full disk: %+v %v", out.Copy, err)
	}
}

// reopened opens a storage's directory with other options.
func reopened(t *testing.T, s *storagetest.Storage, opt disk.Options) *disk.Store {
	t.Helper()
	s.Kill()
	if err := s.Store.Close(); err != nil {
		t.Fatal(err)
	}

	store, err := disk.Open(s.Dir, opt, quiet())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })

	return store
}

func TestCopyIsNotMixedWithAnotherRepository(t *testing.T) {
	for keys, want := range map[string]int{"format": 10, "other keys": 1} {
		a, b := twoStorages(t, disk.Options{})
		put(t, b, "kopia.repository", []byte(keys))

		_, err := b.Copy(t.Context(), a, ns)

		got := b.Store.Stored(ns).Blobs
		if got != want || (err != nil) != (want == 1) {
			t.Errorf("%s: got %d blobs and error %v, want %d blobs", keys, got, err, want)
		}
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
