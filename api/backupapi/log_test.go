package backupapi

import (
	"slices"
	"testing"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// If the audit trail no longer has the events of a backup, its log is built from the row.
func TestBackupLogFromTheRow(t *testing.T) {
	cluster := apitest.NewCluster()
	cluster.Init(t, pki.Key{1, 2, 3})

	now := table.At(cluster.Clock())
	run := &fsm.Run{
		Status:     fsm.Succeeded,
		Node:       "m1",
		StartedAt:  now,
		FinishedAt: now,
	}

	log := runLog{view: cluster.State.Now()}
	log.addFromRow(&table.Meta{CreatedAt: now}, run)

	var got []string
	for _, line := range log.lines {
		got = append(got, line.Text)
	}

	if want := []string{"queued", "started by manager-1", "succeeded"}; !slices.Equal(got, want) {
		t.Errorf("the log built from the row is %q, want %q", got, want)
	}
}
