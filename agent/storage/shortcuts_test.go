package storage

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/internal/test/testenv"
)

// watchedTransport lets a test see and change the requests of a client, and their responses.
type watchedTransport struct {
	next   http.RoundTripper
	before func(*http.Request)
	after  func(*http.Response)
}

func (w *watchedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r = r.Clone(r.Context()); w.before != nil {
		w.before(r)
	}

	resp, err := w.next.RoundTrip(r)
	if err == nil && w.after != nil {
		w.after(resp)
	}

	return resp, err
}

func newWatchedClient(t *testing.T) (*testEnv, *blob.Client, *watchedTransport) {
	t.Helper()

	w := newTestEnv(t, Config{}, disk.Options{MinAge: time.Nanosecond})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read | Write})

	watch := &watchedTransport{next: w.httpClient("n1").Transport}
	options := blob.Options{Listings: blob.NewListings(), MinBackoff: time.Millisecond, OutageTimeout: time.Second}
	c, err := blob.NewClient(&http.Client{Transport: watch}, []string{w.url}, "ns", options)
	noError(t, err)

	return w, c, watch
}

// spooled is a body with the XXH64 that it had earlier.
type spooled struct {
	blob.Bytes
	sum uint64
}

func (s spooled) QuickSum() uint64 { return s.sum }

func TestUploadWithQuickSum(t *testing.T) {
	w, c, watch := newWatchedClient(t)
	data := bytes.Repeat([]byte("pack"), 50_000)

	var sent []string
	watch.before = func(r *http.Request) { sent = append(sent, r.Header.Get(blob.HeaderQuickSum)) }

	for _, name := range []string{"p1", "p2", "p2"} {
		info, err := c.Put(t.Context(), name, blob.Bytes(data), false)
		noError(t, err)
		wantEqual(t, "the stored sum of "+name, info.Sum, sha256.Sum256(data))
	}

	quick := fmt.Sprintf("%x", xxhash.Sum64(data))
	wantEqual(t, "the quick sums", fmt.Sprint(sent), fmt.Sprint([]string{quick, quick, quick}))
	wantEqual(t, "the content", string(content(t, w.store, "ns", "p2")), string(data))

	if _, err := c.Put(t.Context(), "p2", blob.Bytes(data[1:]), false); err == nil {
		t.Error("other data under a name in use was accepted")
	}

	_, err := c.Put(t.Context(), "p3", spooled{data, xxhash.Sum64(data) + 1}, false)
	_, stored := w.store.Stat("ns", "p3")
	if err == nil || stored == nil {
		t.Errorf("data that has changed in the spool gives %v, and its blob %v", err, stored)
	}
}

func TestKeptListingsEqualWholeOnes(t *testing.T) {
	for seed := range testenv.Seeds(2, 20) {
		w, c, watch := newWatchedClient(t)
		r := rand.New(rand.NewPCG(seed, 0))

		store := func(created time.Time) {
			name := fmt.Sprintf("%c%x", "pqsx"[r.IntN(4)], r.Uint64())
			upload := backend.Upload{
				Namespace: "ns",
				Name:      name,
				Sum:       sha256.Sum256(nil),
				Created:   created,
			}
			_, err := w.store.Put(upload, http.NoBody)
			noError(t, err)
		}
		for range 160 {
			store(time.Time{})
		}

		whole := 0
		watch.after = func(resp *http.Response) {
			if resp.Header.Get(blob.HeaderDigest) == "" {
				whole++
			}
		}

		var last []blob.Info
		for step := range 60 {
			mayNeedWhole := step == 0
			switch whole = 0; {
			case step > 0 && r.IntN(6) == 0:
				noError(t, w.store.Delete("ns", last[r.IntN(len(last))].Name, true))
				mayNeedWhole = true
			case r.IntN(6) == 0:
				store(time.Now().Add(-time.Hour))
				mayNeedWhole = true
			default:
				store(time.Time{})
			}

			got, err := c.ListAll(t.Context())
			noError(t, err)
			last, err = w.store.List("ns", "", time.Time{})
			noError(t, err)

			if !slices.Equal(got, last) || whole > 0 && !mayNeedWhole {
				t.Fatalf("seed %d, step %d: got %d blobs by %d whole listings, want %d",
					seed, step, len(got), whole, len(last))
			}
		}
	}
}
