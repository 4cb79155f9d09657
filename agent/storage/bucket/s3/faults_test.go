package s3_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// Each fault hits the first attempt. The bucket then has exactly one version, with the right data.
func TestUploadSurvivesFaults(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Locking)

	for fault, wantPuts := range map[s3server.Fault]int{
		s3server.SlowDown:      2,
		s3server.Stall:         2,
		s3server.Cut:           2,
		s3server.ChangedUpload: 2,
		s3server.LostAnswer:    1,
	} {
		for name, features := range map[string]fsm.BucketCapabilities{"all": allFeatures, "none": {}} {
			t.Run(string(fault)+"/"+name, func(t *testing.T) {
				t.Parallel()

				proxy := b.Proxy(t)
				proxy.SetFaults(s3server.Faults{
					Rates:    map[s3server.Fault]float64{fault: 1},
					Limit:    1,
					StallFor: 50 * time.Millisecond,
				})

				data := randomData(2, 100_000)
				upload := s3.NewUpload(t.Name()+"/blob", data)
				upload.IfAbsent = true
				upload.Lock = s3.Lock{Mode: fsm.GovernanceLock, Until: time.Now().Add(time.Hour)}

				stored := mustPut(t, proxy.Bucket.Client(t, "").WithCapabilities(features), upload)

				versions := b.Versions(t, upload.Key)
				if len(versions) != 1 || versions[0].VersionID != stored.VersionID || stored.Lock.Until.IsZero() {
					t.Errorf("got %+v, want only the locked version %+v", versions, stored)
				}

				got, _, err := b.Client(t, "").ReadAll(t.Context(), upload.Key, "", 1<<20)
				if err != nil || !bytes.Equal(got, data) {
					t.Errorf("got %d bytes and %v, want the stored data", len(got), err)
				}
				if got := proxy.Counts()[s3server.Put]; got != wantPuts {
					t.Errorf("got %d uploads, want %d", got, wantPuts)
				}
			})
		}
	}
}

// The same data from an earlier upload has another lock, so it doesn't stand in for a failed upload.
func TestOlderObjectIsNotMistakenForTheUpload(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Versioned).Proxy(t)
	client := proxy.Bucket.Client(t, "")
	older := mustPut(t, client, s3.NewUpload("blob", []byte("same data")))

	proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{s3server.Cut: 1}, Limit: 1})

	if got := mustPut(t, client, s3.NewUpload("blob", []byte("same data"))); got.VersionID == older.VersionID {
		t.Errorf("got the version %s, want a new one", got.VersionID)
	}
}

func TestDownloadSurvivesFaults(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
	client := proxy.Bucket.Client(t, "")
	data := randomData(3, 1<<20)
	mustPut(t, client, s3.NewUpload("blob", data))

	for _, fault := range []s3server.Fault{s3server.SlowDown, s3server.Stall, s3server.Cut, s3server.ChangedDownload} {
		proxy.Reset()
		proxy.SetFaults(s3server.Faults{
			Rates:    map[s3server.Fault]float64{fault: 1},
			Limit:    2,
			StallFor: 20 * time.Millisecond,
		})

		got, _, err := client.ReadAll(t.Context(), "blob", "", 1<<20)
		if err != nil || !bytes.Equal(got, data) || proxy.Injected()[fault] != 2 {
			t.Errorf("got %d bytes and %v after %v, want the data after two faults", len(got), err, proxy.Injected())
		}
	}

	proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{s3server.ChangedDownload: 1}})

	_, _, err := client.ReadAll(t.Context(), "blob", "", 1<<20)
	wantError(t, "always changed", err, s3.ErrChecksum)
}

func TestResumedDownloadDoesNotMixObjects(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
	client := proxy.Bucket.Client(t, "")
	mustPut(t, client, s3.NewUpload("blob", randomData(4, 100_000)))

	proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{s3server.Cut: 1}, Limit: 1})

	body, _, err := client.Get(t.Context(), "blob", "", 0, s3.ToEnd)
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()

	mustPut(t, client, s3.NewUpload("blob", randomData(5, 100_000)))

	_, err = io.ReadAll(body)
	wantError(t, "reading on", err, s3.ErrChanged)
}

func TestListingsAreCompleteUnderFaults(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		b := server.NewBucket(t, s3server.Versioned)
		direct := b.Client(t, "bcm")

		var keys, versions []string

		for i := range 10 {
			key := fmt.Sprintf("blobs/%d/a b+%d", i%3, i)

			for range 1 + i%4 {
				versions = append(versions, key+" "+mustPut(t, direct, s3.NewUpload(key, []byte{1})).VersionID)
			}

			if i%3 != 1 {
				keys = append(keys, key)
				continue
			}

			wantError(t, "hiding an object", direct.Delete(t.Context(), key, ""), nil)
		}

		for _, object := range b.Versions(t, "") {
			if object.DeleteMarker {
				versions = append(versions, strings.TrimPrefix(object.Key, "bcm/")+" "+object.VersionID)
			}
		}

		mustPut(t, b.Client(t, "bcm2"), s3.NewUpload("blobs/of another storage", nil))
		slices.Sort(keys)
		slices.Sort(versions)

		var group sync.WaitGroup

		for seed := range testenv.Seeds(8, 40) {
			proxy := b.Proxy(t)
			proxy.SetFaults(s3server.Faults{Seed: seed, Rates: s3server.AllFaults(0.08), StallFor: time.Millisecond})

			client := proxy.Bucket.Client(t, "bcm")
			client.SetPageSize(2 + int(seed%4))

			group.Go(func() {
				wantListing(t, client.List(t.Context(), "blobs/"), keys)
				wantListing(t, client.ListVersions(t.Context(), "blobs/"), versions)
			})
		}

		group.Wait()
	})
}

func wantListing(t *testing.T, listing func(func(s3.Object, error) bool), want []string) {
	objects, err := collect(listing)

	var got []string
	for _, object := range objects {
		got = append(got, strings.TrimSpace(object.Key+" "+object.VersionID))
	}

	slices.Sort(got)

	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestListingThatCannotAdvanceFails(t *testing.T) {
	t.Parallel()

	proxy := s3server.NewBucket(t, s3server.Versioned).Proxy(t)
	client := proxy.Bucket.Client(t, "")
	client.SetPageSize(1)

	for _, key := range []string{"a", "b", "c"} {
		mustPut(t, client, s3.NewUpload(key, nil))
	}

	ctx := s3.WithPatience(t.Context(), s3.Patience{RetryFor: time.Millisecond})

	for _, fault := range []s3server.Fault{s3server.EmptyPage, s3server.RepeatedPage, s3server.Cut} {
		proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{fault: 1}})

		_, err := collect(client.List(ctx, ""))
		wantError(t, "objects, "+string(fault), err, s3.ErrUnavailable)

		_, err = collect(client.ListVersions(ctx, ""))
		wantError(t, "versions, "+string(fault), err, s3.ErrUnavailable)
	}
}

func TestEveryAttemptIsCounted(t *testing.T) {
	t.Parallel()

	var mutex sync.Mutex

	got := make(map[string]fsm.BucketUse)
	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)

	config := proxy.Bucket.Config("")
	config.OnUse = func(account string, use fsm.BucketUse) {
		mutex.Lock()
		defer mutex.Unlock()

		got[account] = got[account].Plus(use)
	}

	client := s3server.NewClient(t, config)
	ctx := s3.WithAccount(t.Context(), "repository")

	proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{s3server.LostAnswer: 1}, Limit: 1})

	_, err := client.Put(ctx, s3.NewUpload("blob", make([]byte, 5000)))
	wantError(t, "storing", err, nil)
	wantError(t, "reading", client.ReadAt(ctx, "blob", "", make([]byte, 700), 10), nil)
	wantListing(t, client.List(t.Context(), ""), []string{"blob"})
	wantError(t, "deleting", client.Delete(ctx, "blob", ""), nil)

	want := fsm.BucketUse{
		Writes:     1,
		Reads:      2,
		Deletes:    1,
		Uploaded:   5000,
		Downloaded: 700,
	}
	if got["repository"] != want || got[""].Lists != 1 || len(proxy.Requests()) != 5 {
		t.Errorf("got %+v for %v, want %+v and one listing", got, proxy.Counts(), want)
	}
}

func TestRedirectIsNotFollowed(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Plain)
	first, second := b.Proxy(t), b.Proxy(t)

	first.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		http.Redirect(w, r, second.Bucket.Endpoint+r.URL.RequestURI(), http.StatusTemporaryRedirect)
		return true
	})

	_, err := first.Bucket.Client(t, "").Put(t.Context(), s3.NewUpload("blob", []byte("data")))
	wantError(t, "storing", err, s3.ErrEndpoint)

	if got := second.Requests(); len(got) > 0 {
		t.Errorf("got %+v at the other address, want no requests", got)
	}
}
