package backend

import (
	"errors"
	"fmt"
	"syscall"
	"time"

	"bcm/agent/storage/blob"
)

// ErrCorrupt is wrapped when a file in the store isn't a complete blob.
var ErrCorrupt = errors.New("damaged blob")

// ErrChecksum is returned when the content doesn't match the announced checksum.
var ErrChecksum = errors.New("the content does not match the given checksum")

// NoRoomError is [blob.ErrNoRoom] with a code for the limit that was reached.
type NoRoomError struct{ Code, Detail string }

func (e *NoRoomError) Error() string { return e.Detail }
func (e *NoRoomError) Unwrap() error { return blob.ErrNoRoom }

// WrapDiskFull turns the error of a full disk or an exceeded disk quota into [blob.ErrNoRoom].
func WrapDiskFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return errors.Join(&NoRoomError{Code: blob.CodeFull, Detail: "the storage's disk is full"}, err)
	}
	return err
}

// TooYoung returns the error for the deletion of a blob that hasn't reached the minimum age.
func TooYoung(name string, age, minAge time.Duration) error {
	return fmt.Errorf("%w: %s is %v old and can be deleted when it is %v old",
		blob.ErrTooYoung, name, age.Round(time.Second), minAge)
}

// UnavailableError is [blob.ErrUnavailable] with a reason that the storage's clients may see. The
// same call may succeed later.
type UnavailableError struct{ Cause error }

func (e *UnavailableError) Error() string   { return e.Cause.Error() }
func (e *UnavailableError) Unwrap() []error { return []error{blob.ErrUnavailable, e.Cause} }

// RefusedError is [blob.ErrForbidden] with a reason that the storage's clients may see. The call
// fails until a user has removed the cause, such as wrong keys for a bucket.
type RefusedError struct{ Cause error }

func (e *RefusedError) Error() string   { return e.Cause.Error() }
func (e *RefusedError) Unwrap() []error { return []error{blob.ErrForbidden, e.Cause} }
