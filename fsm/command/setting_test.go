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
			code: "",
			want: []string{"+ settings/maintenance"},
		},
		{"approval", "user:root", &command.ChangeSettings{Approval: new(true)}, "", []string{"+ settings/approval"}},
		{"nothing", "user:root", &command.ChangeSettings{}, fsm.Invalid, nil},
		{"too often", "user:root", change(fsm.MaintenanceChange{VerifyEvery: new(time.Second)}), fsm.Invalid, nil},
		{"percent", "user:root", change(fsm.MaintenanceChange{VerifyPercent: new(101)}), fsm.Invalid, nil},
		{"no files", "user:root", change(fsm.MaintenanceChange{DrillFiles: new(0)}), fsm.Invalid, nil},
		{"without the right", "user:adm", change(fsm.MaintenanceChange{PruneEvery: new(time.Hour)}), fsm.Denied, nil},
		{
			name: "as a whole",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: fsm.ApprovalSetting, Value: []byte{0xa0}},
			code: fsm.Denied,
			want: nil,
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
		t.Errorf("approvals were required with only one user who could grant them: %v", err)
	}
}
