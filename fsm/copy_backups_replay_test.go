package fsm_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// During a rolling upgrade, all managers must decide like the previous release.
func TestRemovalKeepsTheBackupsOfAFormerPrimary(t *testing.T) {
	for format, isKept := range map[int]bool{fsm.Previous: false, fsm.Version: true} {
		d := newTwoDisks(fsmtest.AtFormat(t, format))
		d.swap()
		d.prune()

		primary, _ := d.View().Nodes.Get("to")
		if needsForce := len(d.View().RepositoriesOnlyOn(primary)) > 0; needsForce == isKept {
			t.Errorf("format %d: the removal needs force after a prune: %t, want %t", format, needsForce, !isKept)
		}

		d.backUp()
		d.MustApply("user:root", &command.RemoveNode{ID: d.unplugPrimary(), Force: true})
		for i, wantLost := range []bool{!isKept, true} {
			if got := d.View().IsBackupLost(d.backups()[i]); got != wantLost {
				t.Errorf("format %d: backup %d is lost: %t, want %t", format, i, got, wantLost)
			}
		}
	}
}
