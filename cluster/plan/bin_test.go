package plan_test

import (
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

func TestBinSparesProtectedBackups(t *testing.T) {
	g := newBucketGrid(t, 1)
	g.add("s1", "primary", "")
	id := g.backUp()
	g.do("user:admin", &command.DeleteBackup{ID: id})

	b, _ := g.view().Backups.Get(id)
	later := table.At(g.now).Add(8 * fsm.Day)
	for protection, want := range map[fsm.BackupProtection]int{
		{Pinned: true}:                      0,
		{Hold: &fsm.Hold{Until: later + 1}}: 0,
		{Hold: &fsm.Hold{Until: later}}:     1,
	} {
		b.BackupProtection = protection // as a restore of the state with version 0.11.0 does
		if cmds, _ := plan.EmptyBin(g.view(), later.Time()); len(cmds) != want {
			t.Errorf("%+v: got %d deletions, want %d", protection, len(cmds), want)
		}
	}
}
