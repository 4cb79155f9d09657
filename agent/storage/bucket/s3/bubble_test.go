package s3_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/stall"
	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/internal/test/testenv/s3server"
)

// pipeListener accepts connections in memory.
type pipeListener struct {
	connections chan net.Conn
	closed      chan struct{}
}

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case connection := <-l.connections:
		return connection, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Close() error { close(l.closed); return nil }

func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// scripted returns a client whose requests reach a handler without a network, for a synctest bubble.
func scripted(t *testing.T, config s3.Config, handler http.HandlerFunc) *s3.Client {
	config.Endpoint, config.AllowHTTP = "http://s3.test", true
	config.Bucket = "backups"
	config.AccessKey, config.SecretKey = "access", "very-secret"

	listener := pipeListener{make(chan net.Conn), make(chan struct{})}
	server := &http.Server{Handler: handler}

	go server.Serve(listener)

	t.Cleanup(func() { server.Close() })

	client := s3server.NewClient(t, config)
	client.SetDialer(func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		listener.connections <- far

		return near, nil
	})

	return client
}

// succeed answers any request about an object, which has size bytes.
func succeed(w http.ResponseWriter, r *http.Request, size int) {
	io.Copy(io.Discard, r.Body)
	w.Header().Set("ETag", `"1"`)
	w.Header().Set("Content-Length", fmt.Sprint(size))
	w.Write(make([]byte, size))
}

func wantDuration(t *testing.T, start time.Time, least, most time.Duration) {
	t.Helper()

	got := time.Since(start)
	if got < least || got > most {
		t.Errorf("got a duration of %v, want %v to %v", got, least, most)
	}
}

func TestUnreadableObjectIsTriedForAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := scripted(t, s3.Config{}, func(w http.ResponseWriter, _ *http.Request) {
			s3server.WriteError(w, 503, "SlowDownRead", "Resource requested is unreadable")
		})

		start := time.Now()
		_, _, err := client.Get(t.Context(), "blob", "", 0, s3.ToEnd)
		if !errors.Is(err, s3.ErrUnreadable) || time.Since(start) != time.Minute {
			t.Errorf("got %v after %v, want %v after a minute", err, time.Since(start), s3.ErrUnreadable)
		}
	})
}

func TestAnswersOfProviders(t *testing.T) {
	for _, test := range []struct {
		status        int
		code, message string
		want          error
	}{
		{503, "SlowDown", "", s3.ErrUnavailable},
		{500, "InternalError", "", s3.ErrUnavailable},
		{403, "TooManyRequests", "", s3.ErrUnavailable},
		{409, "ConditionalRequestConflict", "", s3.ErrUnavailable},
		{400, "RequestTimeout", "", s3.ErrUnavailable},
		{404, "", "", s3.ErrUnavailable},
		{403, "", "", s3.ErrUnavailable},
		{200, "", "", s3.ErrUnavailable},
		{404, "NoSuchVersion", "", s3.ErrMissing},
		{404, "NoSuchBucket", "", s3.ErrNoBucket},
		{403, "AccessDenied", "not authorized on blocks/1", s3.ErrDenied},
		{403, "AccessDenied", "Access Denied because object protected by object lock.", s3.ErrLocked},
		{403, "InvalidObjectState", "", s3.ErrArchived},
		{403, "RequestTimeTooSkewed", "", s3.ErrClock},
		{403, "QuotaExceeded", "", s3.ErrFull},
		{301, "PermanentRedirect", "", s3.ErrRegion},
		{501, "NotImplemented", "", s3.ErrUnsupported},
		{400, "Whatever", "two\nlines", s3.ErrRefused},
	} {
		synctest.Test(t, func(t *testing.T) {
			client := scripted(t, s3.Config{}, func(w http.ResponseWriter, _ *http.Request) {
				if test.code == "" {
					http.Error(w, "<html>a proxy's page</html>", test.status)
					return
				}

				s3server.WriteError(w, test.status, test.code, test.message)
			})

			start := time.Now()

			_, err := client.Head(t.Context(), "blob", "")
			if !errors.Is(err, test.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("%+v: got %q, want %v in one line", test, err, test.want)
			}

			var want time.Duration
			if test.want == s3.ErrUnavailable {
				want = 15 * time.Minute
			}

			wantDuration(t, start, want, want)
		})
	}
}

func TestRunSaysThatItWaitsForTheBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := scripted(t, s3.Config{}, func(w http.ResponseWriter, _ *http.Request) {
			s3server.WriteError(w, 500, "InternalError", "disk on fire")
		})

		ctx, during := stall.NewContext(t.Context()), make(chan string, 1)
		time.AfterFunc(2*stall.After, func() { during <- stall.Of(ctx).Wait().Text })
		wantError(t, "deleting", client.Delete(ctx, "blob", ""), s3.ErrUnavailable)

		if got := <-during; !strings.Contains(got, "disk on fire") {
			t.Errorf("got the cause %q, want the bucket's answer", got)
		}
		if got := stall.Of(ctx).Wait().Text; got != "" {
			t.Errorf("afterwards: got the cause %q, want none", got)
		}
	})
}

func TestOutageEndsWithTheFirstAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		client := scripted(t, s3.Config{}, func(w http.ResponseWriter, r *http.Request) {
			if time.Since(start) < 10*time.Minute {
				s3server.WriteError(w, 500, "InternalError", "disk on fire")
				return
			}

			succeed(w, r, 0)
		})

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		err := client.Delete(ctx, "blob", "")
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "disk on fire") {
			t.Errorf("got %v, want the deadline and the last answer", err)
		}

		since, reason := client.Outage()
		if !since.Equal(start) || reason == nil {
			t.Errorf("got an outage since %v for %v, want one since %v", since, reason, start)
		}

		wantError(t, "deleting", client.Delete(t.Context(), "blob", ""), nil)

		_, reason = client.Outage()
		wantError(t, "the outage", reason, nil)
	})
}

func TestOnlyTransfersWithoutProgressTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const chunk = 128 << 10

		config := s3.Config{Patience: s3.Patience{RetryFor: s3.NoRetry}}
		client := scripted(t, config, func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "silent") {
				<-r.Context().Done()
				return
			}

			w.Header().Set("ETag", `"1"`)

			for n := int64(chunk); n == chunk; n, _ = io.CopyN(io.Discard, r.Body, chunk) {
				time.Sleep(20 * time.Second)
			}

			if r.Method == http.MethodGet {
				w.Header().Set("Content-Length", fmt.Sprint(8*chunk))

				for range 8 {
					time.Sleep(20 * time.Second)
					w.Write(make([]byte, chunk))
				}
			}
		})

		start := time.Now()
		_, err := client.Head(t.Context(), "silent", "")
		wantError(t, "a silent server", err, s3.ErrStalled)
		wantDuration(t, start, time.Minute, time.Minute)

		mustPut(t, client, s3.NewUpload("slow", make([]byte, 8*chunk)))

		body, _, err := client.Get(t.Context(), "slow", "", 0, s3.ToEnd)
		if err != nil {
			t.Fatal(err)
		}
		defer body.Close()

		time.Sleep(time.Hour) // the caller is slow, not the server

		n, err := io.Copy(io.Discard, body)
		if err != nil || n != 8*chunk {
			t.Errorf("got %d bytes and %v, want %d", n, err, 8*chunk)
		}
	})
}

func TestLimitsAreSharedByAllRequests(t *testing.T) {
	const size = 100_000

	put := func(ctx context.Context, client *s3.Client) error {
		_, err := client.Put(ctx, s3.NewUpload("blob", make([]byte, size)))
		return err
	}
	get := func(ctx context.Context, client *s3.Client) error {
		_, _, err := client.ReadAll(ctx, "blob", "", size)
		return err
	}

	for name, test := range map[string]struct {
		config s3.Config
		call   func(context.Context, *s3.Client) error
	}{
		"requests": {s3.Config{MaxRequests: 0.1}, get},
		"upload":   {s3.Config{UploadRate: size / 10}, put},
		"download": {s3.Config{DownloadRate: size / 10}, get},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test.config.Patience = s3.Patience{RetryFor: s3.NoRetry, Stall: 100 * time.Millisecond}
				client := scripted(t, test.config, func(w http.ResponseWriter, r *http.Request) {
					succeed(w, r, size-int(r.ContentLength))
				})

				var group sync.WaitGroup

				start := time.Now()

				for range 10 {
					group.Go(func() { wantError(t, "the call", test.call(t.Context(), client), nil) })
				}

				group.Wait()
				wantDuration(t, start, 90*time.Second, 101*time.Second)
			})
		})
	}
}

func TestFewerParallelRequestsAfterSlowDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var active, capacity, refused atomic.Int64

		client := scripted(t, s3.Config{}, func(w http.ResponseWriter, r *http.Request) {
			overloaded := active.Add(1) > capacity.Load()

			time.Sleep(time.Second)
			active.Add(-1)

			if overloaded {
				refused.Add(1)
				s3server.WriteError(w, 503, "SlowDown", "")
			}
		})

		deleteMany := func(serverCapacity int64) {
			var group sync.WaitGroup

			capacity.Store(serverCapacity)

			for range 500 {
				group.Go(func() { wantError(t, "deleting", client.Delete(t.Context(), "blob", ""), nil) })
			}

			group.Wait()
		}

		deleteMany(4)

		if got := refused.Load(); got > 150 {
			t.Errorf("got %d refusals for 500 calls, want at most 150", got)
		}

		start := time.Now()

		deleteMany(100)
		wantDuration(t, start, 15*time.Second, 40*time.Second) // 125 seconds without a recovery
	})
}

func TestTimeComesFromTheBucket(t *testing.T) {
	for shift, want := range map[time.Duration]time.Duration{
		0:                0,
		3 * time.Minute:  3 * time.Minute,
		-3 * time.Minute: -3 * time.Minute,
		9000 * time.Hour: 15 * time.Minute,
	} {
		synctest.Test(t, func(t *testing.T) {
			client := scripted(t, s3.Config{}, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Date", time.Now().Add(shift).UTC().Format(http.TimeFormat))
			})

			wantError(t, "deleting", client.Delete(t.Context(), "blob", ""), nil)
			time.Sleep(time.Hour)

			got := time.Until(client.Now())
			if got != want || client.Skew() != shift {
				t.Errorf("got %v and a skew of %v, want %v and %v", got, client.Skew(), want, shift)
			}
		})
	}
}

func TestRegionIsLearnedOnlyIfNoneIsConfigured(t *testing.T) {
	for region, want := range map[string]error{"": nil, "eu-west-1": s3.ErrRegion} {
		synctest.Test(t, func(t *testing.T) {
			client := scripted(t, s3.Config{Region: region}, func(w http.ResponseWriter, r *http.Request) {
				if !strings.Contains(r.Header.Get("Authorization"), "/fsn1/") {
					s3server.WriteError(w, 400, "AuthorizationHeaderMalformed", "the region is wrong; expecting 'fsn1'")
					return
				}

				succeed(w, r, 0)
			})

			_, err := client.Head(t.Context(), "blob", "")
			wantError(t, "with the region "+region, err, want)
		})
	}
}

// Amazon may send empty pages with a new token, and some servers repeat the entry at the marker.
func TestUnusualPages(t *testing.T) {
	page := func(next string, keys ...string) string {
		text := fmt.Sprintf("<IsTruncated>%t</IsTruncated><NextContinuationToken>%s</NextContinuationToken>",
			next != "", next)
		for _, key := range keys {
			text += "<Contents><Key>" + key + "</Key></Contents>"
		}

		return "<ListBucketResult>" + text + "</ListBucketResult>"
	}

	synctest.Test(t, func(t *testing.T) {
		pages := map[string]string{
			"":  page("1", "bcm/", "bcm/a", "bcm/b"),
			"1": page("2"),
			"2": page("3", "bcm/b", "bcm/c"),
			"3": page(""),
		}

		client := scripted(t, s3.Config{Prefix: "bcm"}, func(w http.ResponseWriter, r *http.Request) {
			io.WriteString(w, pages[r.URL.Query().Get("continuation-token")])
		})

		wantListing(t, client.List(t.Context(), ""), []string{"a", "b", "c"})
		wantListing(t, client.ListVersions(t.Context(), ""), []string{"a", "b", "c"})

		for name, last := range map[string]string{
			"a loop":         page("1", "bcm/d"),
			"a foreign key":  page("", "other/d"),
			"half a page":    page("", "bcm/d")[:80],
			"no end":         "<ListBucketResult></ListBucketResult>",
			"an empty body":  "",
			"a page of HTML": "<html></html>",
		} {
			pages["3"] = last

			_, err := collect(client.List(t.Context(), ""))
			wantError(t, name, err, s3.ErrUnavailable)
		}
	})
}

func TestCheckGivesUpOnASilentServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := scripted(t, s3.Config{}, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		client.SetCapabilities(allFeatures)

		start := time.Now()
		result := check.Run(t.Context(), client, check.Options{})

		if len(result.Problems) != 1 || !result.Has(check.Unavailable) {
			t.Fatalf("got %+v, want only that the bucket is unavailable", result.Problems)
		}
		if got := result.Problems[0].Text; !strings.Contains(got, "didn't respond") {
			t.Errorf("got %q, want it to say that the server didn't respond", got)
		}

		wantDuration(t, start, 3*time.Second, 8*time.Second)

		if client.Capabilities() != allFeatures {
			t.Errorf("got %+v, want the capabilities from before", client.Capabilities())
		}
	})
}
