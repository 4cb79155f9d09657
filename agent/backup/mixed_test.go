package backup

import (
	"strings"
	"testing"

	"bcm/fsm"
)

func TestAdviceOnAMixedTargetFitsTheCause(t *testing.T) {
	order := fsm.Order{Restore: &fsm.Restore{}}
	for cause, want := range map[error]string{ErrTarget: "restore again", ErrCorrupt: "restore another backup"} {
		stats := RestoreStats{Changes: []fsm.Change{{Kind: fsm.NewFile, Count: 1}}}
		if err := explainMixed(order, &stats, cause); !strings.Contains(err.Error(), want) {
			t.Errorf("got %q, want %q in it", err, want)
		}
	}
}
