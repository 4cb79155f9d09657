package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestSettings(t *testing.T) {
	change := func(c fsm.MaintenanceChange) *command.ChangeSettings {
		return &command.ChangeSettings{Maintenance: c}
	}
	runCases(t, []commandCase{
		{
			name: "upkeep",
			by:   "user:root",
			cmd:  change(fsm.MaintenanceChange{PruneEvery: new(time.Hour)}),
			want: []string{"+ settings/maintenance"},
		},
		{
			name: "approval",
			by:   "user:root",
			cmd:  &command.ChangeSettings{Approval: new(true)},
			want: []string{"+ settings/approval"},
		},
		{
			name: "nothing",
			by:   "user:root",
			cmd:  &command.ChangeSettings{},
			code: fsm.Invalid,
		},
		{
			name: "too often",
			by:   "user:root",
			cmd:  change(fsm.MaintenanceChange{VerifyEvery: new(time.Second)}),
			code: fsm.Invalid,
		},
		{
			name: "percent",
			by:   "user:root",
			cmd:  change(fsm.MaintenanceChange{VerifyPercent: new(101)}),
			code: fsm.Invalid,
		},
		{
			name: "no files",
			by:   "user:root",
			cmd:  change(fsm.MaintenanceChange{DrillFiles: new(0)}),
			code: fsm.Invalid,
		},
		{
			name: "without the right",
			by:   "user:adm",
			cmd:  change(fsm.MaintenanceChange{PruneEvery: new(time.Hour)}),
			code: fsm.Denied,
		},
		{
			name: "as a whole",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: fsm.ApprovalSetting, Value: []byte{0xa0}},
			code: fsm.Denied,
		},
	})

	env := fsmtest.Populated(t)
	env.MustApply(
		"user:root",
		change(fsm.MaintenanceChange{PruneEvery: new(time.Hour)}),
		change(fsm.MaintenanceChange{DrillEvery: new(time.Duration(0))}),
	)

	want := fsm.DefaultMaintenance()
	want.PruneEvery, want.DrillEvery = time.Hour, 0
	if got := env.View().Maintenance(); got != want {
		t.Errorf("%+v, not %+v", got, want)
	}

	env.MustApply("user:root", &command.UpdateUser{ID: "u-root2", Enabled: new(false)})
	if _, err := env.Try("user:root", &command.ChangeSettings{Approval: new(true)}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("approvals were required with only one user who could grant them: got %v, want the code %q",
			err, fsm.Conflict)
	}
}
