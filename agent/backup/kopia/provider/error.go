package provider

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/format"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/panics"
)

// classifiedErrors are the errors that need no classification.
var classifiedErrors = [...]error{
	backup.ErrExists, backup.ErrNoRepository, backup.ErrCanceled, backup.ErrQuota, backup.ErrForbidden,
	backup.ErrUnavailable, backup.ErrWrongKey, backup.ErrCorrupt, backup.ErrLeaseLost, backup.ErrFenced,
	backup.ErrSource, backup.ErrTarget, backup.ErrNotFound, backup.ErrClock, backup.ErrDisk, backup.ErrRefused,
	backup.ErrNoKey, backup.ErrOtherKey, backup.ErrRefilling, backup.ErrLostMeanwhile, backup.ErrOtherFiles,
}

// Classify wraps an error of kopia or the storage in the matching error of package backup.
// Other errors are returned unchanged.
func Classify(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, blob.ErrQuota) { // it does not matter which blob was refused
		return fsm.WithCause(fsm.CauseQuota, fmt.Errorf("%w: %w", backup.ErrQuota, blob.ErrQuota))
	}

	for _, k := range classifiedErrors {
		if errors.Is(err, k) {
			return err
		}
	}

	wrap := func(meaning error) error { return fmt.Errorf("%w: %w", meaning, err) }
	switch {
	case IsDiskError(err):
		return wrap(backup.ErrDisk)
	case errors.Is(err, blob.ErrNoRoom):
		return fsm.WithCause(fsm.CauseDiskFull, wrap(backup.ErrQuota))
	case errors.Is(err, blob.ErrForbidden):
		return wrap(backup.ErrForbidden)
	case errors.Is(err, blob.ErrUnavailable):
		return wrap(backup.ErrUnavailable)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return wrap(backup.ErrCanceled)
	case errors.Is(err, format.ErrInvalidPassword):
		return wrap(backup.ErrWrongKey)
	case errors.Is(err, snapshot.ErrSnapshotNotFound):
		return fsm.WithCause(fsm.CauseDamage, wrap(backup.ErrNotFound))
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
	if err == nil || errors.Is(err, blob.ErrInvalid) {
		return err
	}

	for _, k := range classifiedErrors {
		if errors.Is(err, k) {
			return err
		}
	}

	if mentionsDiskError(err) {
		return fmt.Errorf("%w: %w", backup.ErrDisk, err)
	}

	return fmt.Errorf("%w: %w", backup.ErrCorrupt, err)
}

// toKopiaError wraps an error of the storage in the one that kopia checks for.
func toKopiaError(err error) error {
	switch {
	case errors.Is(err, blob.ErrMissing):
		return fmt.Errorf("%w: %w", kopiablob.ErrBlobNotFound, err)
	case errors.Is(err, blob.ErrExists):
		return fmt.Errorf("%w: %w", kopiablob.ErrBlobAlreadyExists, err)
	case errors.Is(err, blob.ErrRange):
		return fmt.Errorf("%w: %w", kopiablob.ErrInvalidRange, err)
	}

	return err
}

// IsDiskError reports whether an error comes from writing to this node's own disk. Errors of the
// storage have their own types, and sources are only read.
func IsDiskError(err error) bool {
	return slices.ContainsFunc(diskErrors, func(e error) bool { return errors.Is(err, e) })
}

// mentionsDiskError is like [IsDiskError], for errors of which kopia has kept only the text.
func mentionsDiskError(err error) bool {
	return slices.ContainsFunc(diskErrors, func(e error) bool { return strings.Contains(err.Error(), e.Error()) })
}

var diskErrors = []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS}

// Reason returns an error's text without the path, which the message already contains.
func Reason(err error) string {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		return path.Err.Error()
	}
	return err.Error()
}
