package provider

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"bcm/agent/backup"
	"bcm/agent/panics"
	wire "bcm/agent/storage/blob"

	kblob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/format"
	"github.com/kopia/kopia/snapshot"
)

// known are the errors that need no classification.
var known = [...]error{
	backup.ErrExists, backup.ErrNoRepository, backup.ErrCanceled, backup.ErrQuota, backup.ErrForbidden,
	backup.ErrUnavailable, backup.ErrWrongKey, backup.ErrCorrupt, backup.ErrLeaseLost, backup.ErrFenced,
	backup.ErrSource, backup.ErrTarget, backup.ErrNotFound, backup.ErrClock, backup.ErrDisk,
}

// Classify wraps an error of kopia or the storage in the matching error of package backup.
// Other errors are returned unchanged.
func Classify(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, wire.ErrQuota) { // it does not matter which blob was refused
		return fmt.Errorf("%w: %w", backup.ErrQuota, wire.ErrQuota)
	}

	for _, k := range known {
		if errors.Is(err, k) {
			return err
		}
	}

	as := func(meaning error) error { return fmt.Errorf("%w: %w", meaning, err) }
	switch {
	case OfDisk(err):
		return as(backup.ErrDisk)
	case errors.Is(err, wire.ErrNoRoom):
		return as(backup.ErrQuota)
	case errors.Is(err, wire.ErrForbidden):
		return as(backup.ErrForbidden)
	case errors.Is(err, wire.ErrUnavailable):
		return as(backup.ErrUnavailable)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return as(backup.ErrCanceled)
	case errors.Is(err, format.ErrInvalidPassword):
		return as(backup.ErrWrongKey)
	case errors.Is(err, snapshot.ErrSnapshotNotFound):
		return as(backup.ErrNotFound)
	}

	return err
}

// ClassifyRead classifies an error from reading a repository. Errors of neither the storage nor the
// caller mean that the repository is damaged.
func ClassifyRead(err error) error {
	if errors.As(err, new(*panics.Error)) {
		return err
	}

	err = Classify(err)
	if err == nil || errors.Is(err, wire.ErrInvalid) {
		return err
	}

	for _, k := range known {
		if errors.Is(err, k) {
			return err
		}
	}

	if saysDisk(err) {
		return fmt.Errorf("%w: %w", backup.ErrDisk, err)
	}

	return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
}

// ofKopia wraps an error of the storage in the one that kopia checks for.
func ofKopia(err error) error {
	switch {
	case errors.Is(err, wire.ErrMissing):
		return fmt.Errorf("%w: %w", kblob.ErrBlobNotFound, err)
	case errors.Is(err, wire.ErrExists):
		return fmt.Errorf("%w: %w", kblob.ErrBlobAlreadyExists, err)
	case errors.Is(err, wire.ErrRange):
		return fmt.Errorf("%w: %w", kblob.ErrInvalidRange, err)
	}

	return err
}

// OfDisk reports whether an error comes from writing to this node's own disk. Errors of the
// storage have their own types, and sources are only read.
func OfDisk(err error) bool {
	return slices.ContainsFunc(diskErrors, func(e error) bool { return errors.Is(err, e) })
}

// saysDisk does the same for errors of which kopia has kept only the text.
func saysDisk(err error) bool {
	return slices.ContainsFunc(diskErrors, func(e error) bool { return strings.Contains(err.Error(), e.Error()) })
}

var diskErrors = []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS}

// Reason returns an error's text without the path, which the message already contains.
func Reason(err error) string {
	var path *os.PathError
	if errors.As(err, &path) {
		return path.Err.Error()
	}
	return err.Error()
}
