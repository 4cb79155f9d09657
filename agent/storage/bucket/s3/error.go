package s3

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The kinds of errors, for [errors.Is]. Only ErrUnavailable is temporary.
var (
	ErrUnavailable = errors.New("the bucket is unavailable")

	ErrMissing     = errors.New("the object doesn't exist")
	ErrExists      = errors.New("another object has this key") // a conditional PUT failed
	ErrChanged     = errors.New("the object was replaced during the download")
	ErrRange       = errors.New("the object is shorter than expected")
	ErrTooLarge    = errors.New("the object is larger than expected")
	ErrLocked      = errors.New("the object is locked")
	ErrArchived    = errors.New("the object is in an archive class; restore it at the provider")
	ErrChecksum    = errors.New("the data doesn't match its SHA-256")
	ErrDenied      = errors.New("the keys lack the right")
	ErrFull        = errors.New("the bucket is full, or its quota is reached")
	ErrUnsupported = errors.New("the server doesn't support the request")
	ErrReadOnly    = errors.New("storage.bucket.read_only is set")
	ErrRefused     = errors.New("the server refused the request") // for any other reason

	ErrKeys     = errors.New("the server doesn't accept the keys")
	ErrNoBucket = errors.New("the bucket doesn't exist")
	ErrRegion   = errors.New("the bucket is in another region")
	ErrClock    = errors.New("the clocks of this host and the server differ too much")
	ErrEndpoint = errors.New("the endpoint can't be used") // wrong protocol or certificate, or a redirect
)

// Special cases of these kinds.
var (
	ErrThrottled = fmt.Errorf("%w: the provider throttles requests", ErrUnavailable)
	// ErrUnreadable may concern only one object. If MinIO has too few intact pieces of an object, it says so, or it
	// accepts the request and then sends no data.
	ErrUnreadable = fmt.Errorf("%w: the provider can't read the object", ErrUnavailable)
	ErrCapped     = fmt.Errorf("%w: the account's cap on downloads or requests is reached", ErrUnavailable)
	ErrBodyLimit  = fmt.Errorf("%w as too large; allow uploads of 64 MiB in the proxy in front of it", ErrRefused)
)

// Error describes a failed request.
type Error struct {
	Kind      error  // one of the errors of this package
	Operation string // such as "storing"
	Key       string // empty for requests about the bucket
	Offset    int64  // of the first byte that a download has failed to read

	Status  int    // 0 if there was no answer
	Code    string // S3's error code; empty if the answer didn't come from an S3 server
	Message string
	Region  string // the bucket's region, if the server named it

	Cause error  // the reason if there was no usable answer
	Proxy string // the host of the proxy that the request went through, if any
}

func (e *Error) Error() string {
	text := fmt.Sprintf("%s: %v: %s", strings.TrimSpace(e.Operation+" "+e.Key), e.Kind, e.Detail())
	if e.Proxy != "" {
		text += " (through the proxy " + e.Proxy + ")"
	}

	return text
}

// Detail returns the server's own words, or the reason why it didn't answer.
func (e *Error) Detail() string {
	switch {
	case e.Cause != nil:
		return e.Cause.Error()
	case e.Code == "":
		return strings.TrimSpace(fmt.Sprintf("HTTP status %d %s", e.Status, e.Message))
	case e.Message == "":
		return e.Code
	}

	return e.Code + ": " + strings.TrimSuffix(e.Message, ".")
}

// Is reports whether target is the error's kind.
func (e *Error) Is(target error) bool { return errors.Is(e.Kind, target) }

// Unwrap returns the reason why there was no usable answer.
func (e *Error) Unwrap() error { return e.Cause }

// hasCode reports whether err is an answer with one of S3's error codes.
func hasCode(err error, codes ...string) bool {
	failure, ok := errors.AsType[*Error](err)

	return ok && slices.Contains(codes, failure.Code)
}
