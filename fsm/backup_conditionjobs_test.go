package fsm_test

import (
	"testing"

	"bcm/fsm"
)

func TestOnlyARestoreThatReadsAllFilesClearsDamage(t *testing.T) {
	failed := fsm.Job{Kind: fsm.RestoreJob, Backup: "b"}
	for kind, want := range map[fsm.ChangeKind]bool{fsm.NewFile: true, fsm.ReplacedFile: true, fsm.SameFile: false} {
		later := failed
		later.Changes = []fsm.Change{{Kind: fsm.BesideFile, Count: 30}, {Kind: kind, Count: 1}}

		if got := later.Rereads(&failed, false); got != want {
			t.Errorf("with a file that is %s: Rereads = %v, want %v", kind, got, want)
		}
	}
}
