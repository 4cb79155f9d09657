package provider_test

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// A read counts as damage only if nothing else explains its failure.
func TestReadErrorsAreClassified(t *testing.T) {
	tests := []struct{ cause, want error }{
		{cause: blob.ErrUnavailable, want: backup.ErrUnavailable},
		{cause: blob.ErrForbidden, want: backup.ErrForbidden},
		{cause: blob.ErrQuota, want: backup.ErrQuota},
		{cause: context.DeadlineExceeded, want: backup.ErrCanceled},
		{cause: syscall.ENOSPC, want: backup.ErrDisk},
		{cause: errors.New("write cache: " + syscall.EROFS.Error()), want: backup.ErrDisk}, // kopia kept only the text
		{cause: backup.ErrRefilling, want: backup.ErrRefilling},
		{cause: blob.ErrMissing, want: backup.ErrCorrupt},
		{cause: errors.New("invalid checksum"), want: backup.ErrCorrupt},
	}

	for _, test := range tests {
		got := provider.ClassifyRead(fmt.Errorf("reading: %w", test.cause))
		if !errors.Is(got, test.want) {
			t.Errorf("%v: got %v, want %v", test.cause, got, test.want)
		}
		if test.want != backup.ErrCorrupt && errors.Is(got, backup.ErrCorrupt) {
			t.Errorf("%v: got %v, want no damage", test.cause, got)
		}
	}
}
