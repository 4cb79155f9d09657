package s3_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/bucket/s3"
)

func TestDownloadThatBreaksOff(t *testing.T) {
	const size, badByte = 1000, 600

	for name, test := range map[string]struct {
		outage         time.Duration // before the server sends anything
		stalls         bool
		wantUnreadable bool
		least, most    time.Duration
	}{
		"always at one byte": {wantUnreadable: true, least: time.Minute, most: 61 * time.Second},
		"because it stalls":  {stalls: true, least: 15 * time.Minute, most: 18 * time.Minute},
		"after an outage": {
			outage:         5 * time.Minute,
			wantUnreadable: true,
			least:          6 * time.Minute,
			most:           7 * time.Minute,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				client := scripted(t, s3.Config{}, func(w http.ResponseWriter, r *http.Request) {
					var offset int
					fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &offset)
					if offset > 0 && time.Since(start) < test.outage {
						panic(http.ErrAbortHandler)
					}

					w.Header().Set("ETag", `"1"`)
					w.Header().Set("Content-Length", fmt.Sprint(size-offset))
					w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", offset, size-1, size))
					w.WriteHeader(http.StatusPartialContent)
					w.Write(make([]byte, badByte-offset))
					http.NewResponseController(w).Flush()

					if test.stalls {
						<-r.Context().Done()
					}
				})

				_, _, err := client.ReadAll(t.Context(), "blob", "", size)
				failure, ok := errors.AsType[*s3.Error](err)
				if !ok || failure.Offset != badByte || errors.Is(err, s3.ErrUnreadable) != test.wantUnreadable {
					t.Errorf("got %v, want a failure at byte %d, unreadable: %v", err, badByte, test.wantUnreadable)
				}

				wantDuration(t, start, test.least, test.most)
			})
		})
	}
}
