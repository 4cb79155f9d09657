package bucket_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/storagetest"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// A crash leaves the directory as it was before a call, or after it, while the bucket has seen the
// call's requests or not. The client then repeats the call.
func TestCrashes(t *testing.T) {
	data := []byte("data")
	calls := map[string]struct {
		call func(*node) error
		want []string
	}{
		"upload":  {func(n *node) error { return n.tryPut("p3", data) }, []string{"p1", "p3", "s1"}},
		"revival": {func(n *node) error { return n.tryPut("p2", data) }, []string{"p1", "p2", "s1"}},
		"mark":    {func(n *node) error { return n.Delete(ns, "s1", true) }, []string{"p1"}},
	}

	for name, c := range calls {
		for _, when := range []string{"before the index", "after the index"} {
			t.Run(name+" "+when, func(t *testing.T) {
				n := newNode(t, s3server.Locking).start()
				for _, name := range []string{"p1", "p2", "s1"} {
					n.put(name, data)
				}
				wantError(t, "deleting", n.Delete(ns, "p2", false), nil)

				crashed := n.image()
				wantError(t, "the call", c.call(n), nil)
				if when == "after the index" {
					crashed = n.image()
				}

				n.stop()
				err := c.call(crashed.start())
				if err != nil && !errors.Is(err, blob.ErrExists) && !errors.Is(err, blob.ErrMissing) {
					t.Errorf("repeating the call: got %v, want it done", err)
				}

				wantError(t, "comparing", crashed.Maintenance().Compare(t.Context()), nil)
				crashed.wantNames(c.want...)
				crashed.wantTampering(false)

				for _, name := range c.want {
					crashed.wantBlob(name, data)
				}
				if got := n.versions("p"); len(got) > 3 {
					t.Errorf("got %v, want no second version", got)
				}
			})
		}
	}
}

// image returns a node whose directory is what a crash would leave of this one's.
func (n *node) image() *node {
	n.t.Helper()
	crashed := n.another()

	// The copy is only consistent if the background work hasn't changed the index meanwhile.
	eventually(n.t, "a quiet directory", func() bool {
		crashed.dir = n.t.TempDir()
		before, _ := os.ReadFile(n.dir + "/index.db")
		err := os.CopyFS(crashed.dir, os.DirFS(n.dir))
		after, _ := os.ReadFile(n.dir + "/index.db")

		return err == nil && bytes.Equal(before, after)
	})

	return crashed
}

// Whatever the proxy does, a call either succeeds or says "try again", and no blob gets lost or changed.
func TestSeededFaults(t *testing.T) {
	kinds := []s3server.Features{s3server.Locking, s3server.Plain, s3server.Versioned}

	for seed := range testenv.Size(2, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n := newNode(t, kinds[seed%len(kinds)])
			n.opt.CacheSize = 100_000
			n.start()

			n.proxy.SetFaults(s3server.Faults{
				Seed:     uint64(seed),
				Rates:    s3server.AllFaults(0.05),
				StallFor: 50 * time.Millisecond,
			})

			var clients sync.WaitGroup
			models := make([]map[string][]byte, 3)
			for i := range models {
				clients.Go(func() { models[i] = n.randomCalls(rand.New(rand.NewPCG(uint64(seed), uint64(i))), i) })
			}

			clients.Wait()
			wantError(t, "comparing", n.Maintenance().Compare(t.Context()), nil)
			n.wantTampering(false)

			want := map[string][]byte{}
			for _, model := range models {
				maps.Copy(want, model)
			}

			n.wantNames(slices.Sorted(maps.Keys(want))...)

			injected := n.proxy.Injected()
			if len(injected) < 4 || len(n.Lost(ns)) > 0 {
				t.Errorf("got the faults %v and the lost blobs %q, want many and none", injected, n.Lost(ns))
			}

			n.stop()
			replacement := n.another().open().own(2)
			for name, data := range want {
				replacement.wantBlob(name, data)
			}
		})
	}
}

// randomCalls stores, reads and deletes blobs with names of its own, and returns those that must exist.
func (n *node) randomCalls(random *rand.Rand, client int) map[string][]byte {
	repeat := func(call func() error) error {
		for {
			if err := call(); !errors.Is(err, blob.ErrUnavailable) {
				return err
			}
		}
	}

	model := map[string][]byte{}
	for range testenv.Size(40, 150) {
		number := random.IntN(12)
		name := fmt.Sprintf("%c%d-%d", "pqs"[number%3], client, number)
		data := randomBytes(byte(number+12*client), 1+number*number*1500)

		switch _, exists := model[name]; {
		case !exists:
			model[name] = data
			if err := repeat(func() error { return n.tryPut(name, data) }); !errors.Is(err, blob.ErrExists) {
				wantError(n.t, "storing "+name, err, nil)
			}
		case random.IntN(3) == 0:
			delete(model, name)
			wantError(n.t, "deleting", repeat(func() error { return n.Delete(ns, name, name[0] == 's') }), nil)
		default:
			var got []byte
			offset := random.IntN(len(data))
			err := repeat(func() (err error) {
				got, err = n.read(name, offset, len(data)-offset)
				return err
			})
			if err != nil || !bytes.Equal(got, data[offset:]) {
				n.t.Errorf("%s from %d: got other bytes or %v, want the blob", name, offset, err)
			}
		}
	}

	return model
}

func TestClientsLearnWhyTheBucketFailed(t *testing.T) {
	n := newNode(t, s3server.Plain)
	n.opt.Patience = 2 * time.Second

	s := storagetest.StartOnBucket(t, n.opt)
	s.Allow("n1", ns, storage.Read|storage.Write)
	eventually(t, "an upload", func() bool {
		_, _ = s.Backend.Put(upload("p1", []byte("data")))
		return s.Backend.Stored(ns).Blobs == 1
	})

	for _, c := range []struct {
		method, s3Code     string
		s3Status, wantCode int
	}{
		{http.MethodGet, "InvalidAccessKeyId", 403, http.StatusForbidden},
		{http.MethodGet, "NoSuchBucket", 404, http.StatusForbidden},
		{http.MethodGet, "InvalidObjectState", 403, http.StatusForbidden},
		{http.MethodGet, "InternalError", 500, http.StatusServiceUnavailable},
		{http.MethodPut, "AccessDenied", 403, http.StatusForbidden},
		{http.MethodPut, "QuotaExceeded", 403, http.StatusInsufficientStorage},
		{http.MethodPut, "SlowDown", 503, http.StatusServiceUnavailable},
	} {
		n.proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.Contains(r.URL.Path, "/blobs/") {
				return false
			}

			w.WriteHeader(c.s3Status)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", c.s3Code)
			return true
		})

		name := map[string]string{http.MethodGet: "p1", http.MethodPut: "p2"}[c.method]
		request, _ := http.NewRequest(c.method, s.URL+"/v1/"+ns+"/"+name, nil)
		request.Header.Set(blob.HeaderSum, fmt.Sprintf("%x", sha256.Sum256(nil)))

		response, err := s.Client("n1").Do(request)
		if err != nil {
			t.Fatal(err)
		}

		text, _ := io.ReadAll(response.Body)
		if response.StatusCode != c.wantCode || !bytes.Contains(text, []byte(c.s3Code)) {
			t.Errorf("%s: got %d %s, want %d with %s", c.method, response.StatusCode, text, c.wantCode, c.s3Code)
		}
	}

	if got := s.Backend.Lost(ns); len(got) > 0 {
		t.Errorf("got the lost blobs %q, want none", got)
	}
}

func TestIdleStoreNoticesThatDownloadsFail(t *testing.T) {
	for code, status := range map[string]int{"AccessDenied": 403, "KMS.DisabledException": 400, "InternalError": 500} {
		t.Run(code, func(t *testing.T) {
			n := newNode(t, s3server.Locking)
			n.opt.LockFor = time.Minute // the owner then reads its claim every few seconds
			n.start().put("p1", []byte("data"))

			n.answerReads("/", status, code)
			eventually(t, "an outage", func() bool { return strings.Contains(n.Report().Outage.Reason, code) })

			n.proxy.Intercept(nil)
			eventually(t, "the end of the outage", func() bool { return n.Report().Outage.Since == 0 })
			n.wantBlob("p1", []byte("data"))
		})
	}
}
