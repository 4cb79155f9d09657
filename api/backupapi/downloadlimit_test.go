package backupapi_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/resttest"
)

// stalledClient reads nothing until its write deadline is set, or the test lets it.
type stalledClient struct {
	http.ResponseWriter
	resume chan struct{}
	ended  chan struct{}
	end    func()
}

func (c *stalledClient) Write(p []byte) (int, error) {
	select {
	case <-c.resume:
		return len(p), nil
	case <-c.ended:
		return 0, os.ErrDeadlineExceeded
	}
}

func (*stalledClient) Flush() {}

func (c *stalledClient) SetWriteDeadline(at time.Time) error {
	if !at.IsZero() && at.Before(time.Now()) {
		c.end()
	}

	return nil
}

func TestStalledDownloadsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const path, limit = "/v1/backups/b1/files/content?path=/a.txt", 128
		env, resume := resttest.Populated(t), make(chan struct{})

		var running atomic.Int64
		stall := func() {
			client := &stalledClient{ResponseWriter: httptest.NewRecorder(), resume: resume, ended: make(chan struct{})}
			client.end = sync.OnceFunc(func() { close(client.ended) })
			request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
			request.Header.Set("Authorization", "Bearer "+env.Token)

			running.Add(1)
			go func() {
				defer running.Add(-1)
				env.API.Handler().ServeHTTP(client, request)
			}()
			synctest.Wait()
		}
		want := func(what string, status int, stalled int64) {
			t.Helper()
			got := env.Ask(t, "GET", path, "")
			synctest.Wait()

			if got.Code != status || running.Load() != stalled {
				t.Errorf("%s: got %d %s beside %d downloads, want %d beside %d",
					what, got.Code, got.Body, running.Load(), status, stalled)
			}
		}

		for range limit - 1 {
			stall()
		}
		want("below the limit", http.StatusOK, limit-1)

		stall()
		want("at the limit", http.StatusTooManyRequests, limit)

		time.Sleep(time.Minute)
		want("after a minute", http.StatusOK, limit-1)

		close(resume)
		want("after their end", http.StatusOK, 0)
	})
}
