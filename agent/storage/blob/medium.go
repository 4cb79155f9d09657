package blob

import (
	"context"
	"net/http"
	"strconv"
	"time"
)

type mediumKey struct{}

// FromMedium returns a context whose reads show what the disk or the bucket holds from now on. No cache answers with
// bytes that it had before. So a verification that reads one pack in twenty parts costs one download, not twenty.
func FromMedium(ctx context.Context) context.Context {
	return context.WithValue(ctx, mediumKey{}, time.Now())
}

// MediumSince returns the time from which the bytes of a read must have left the medium. It is zero if any cache may
// answer.
func MediumSince(ctx context.Context) time.Time {
	since, _ := ctx.Value(mediumKey{}).(time.Time)
	return since
}

// setMaxAge passes [FromMedium] on to the storage. It sends an age, because their clocks may differ.
func setMaxAge(req *http.Request) {
	if since := MediumSince(req.Context()); !since.IsZero() {
		req.Header.Set(HeaderMaxAge, strconv.FormatInt(int64(time.Since(since)), 10))
	}
}

// ContextOf returns the context of a request that a storage serves. It has the client's [FromMedium].
func ContextOf(req *http.Request) context.Context {
	text := req.Header.Get(HeaderMaxAge)
	if text == "" {
		return req.Context()
	}

	age, _ := strconv.ParseInt(text, 10, 64) // an invalid age is zero, which no cache meets

	return context.WithValue(req.Context(), mediumKey{}, time.Now().Add(-time.Duration(age)))
}
