package provider

import (
	"errors"
	"testing"

	"github.com/kopia/kopia/repo/format"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Managers before version 9 store only the text, so both must give the same cause.
func TestErrorsHaveCause(t *testing.T) {
	for err, want := range map[error]fsm.Cause{
		blob.ErrQuota:                fsm.CauseQuota,
		blob.ErrNoRoom:               fsm.CauseDiskFull,
		blob.ErrUnavailable:          fsm.CauseOther,
		backup.ErrNoRepository:       fsm.CauseNoRepository,
		format.ErrInvalidPassword:    fsm.CauseDamage,
		snapshot.ErrSnapshotNotFound: fsm.CauseDamage,
		errors.New("invalid hash"):   fsm.CauseDamage,
	} {
		classified := ClassifyRead(err)
		if got := fsm.CauseOf(classified); got != want {
			t.Errorf("%v: got cause %d, want %d", classified, got, want)
		}
		if got := fsm.ParseCause(classified.Error()); got != want {
			t.Errorf("%v: the text gives cause %d, want %d", classified, got, want)
		}
	}
}
