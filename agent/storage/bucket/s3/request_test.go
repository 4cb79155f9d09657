package s3_test

import (
	"net/http/httptrace"
	"sync/atomic"
	"testing"

	"bcm/agent/storage/bucket/s3"
	"bcm/internal/test/testenv/s3server"
)

// Without the wait, a server that refuses a large upload resets the connection before its answer is read.
func TestLargeUploadWaitsForConsent(t *testing.T) {
	t.Parallel()

	client := s3server.NewBucket(t, s3server.Plain).Client(t, "bcm")
	for size, want := range map[int]bool{1 << 20: false, 1<<20 + 1: true} {
		var waited atomic.Bool
		trace := &httptrace.ClientTrace{Wait100Continue: func() { waited.Store(true) }}

		_, err := client.Put(httptrace.WithClientTrace(t.Context(), trace), s3.NewUpload("blob", make([]byte, size)))
		if err != nil || waited.Load() != want {
			t.Errorf("%d bytes: got %v and waited=%v, want no error and waited=%v", size, err, waited.Load(), want)
		}
	}
}
