package loss

import (
	"bytes"
	"time"

	"bcm/fsm"
)

// settingRules says, by the name of a setting, what a change of it takes away.
var settingRules = map[string]func(j *judge, before, after *fsm.Tables){
	fsm.ApprovalSetting: func(j *judge, before, after *fsm.Tables) {
		j.addIf(before.ApprovalRule().Required && !after.ApprovalRule().Required,
			"it lets one person alone make destructive changes")
	},
	fsm.BinSetting: func(j *judge, before, after *fsm.Tables) {
		j.addIf(after.BinRule().Keep < before.BinRule().Keep,
			"it shortens the time for which deleted backups can be undeleted")
	},
	fsm.AuditSetting: func(j *judge, before, after *fsm.Tables) {
		j.addIf(after.AuditRule().Keep < before.AuditRule().Keep, "it shortens the audit trail")
	},
	fsm.ClockSetting: func(j *judge, before, after *fsm.Tables) {
		clock := before.Clock()
		if clock.Unconfirmed() && !after.Clock().Unconfirmed() {
			j.add("it lets holds end and backups expire after a step of the time from %s to %s",
				clock.Before, j.tx.LeaderTime)
		}
	},
	fsm.MaintenanceSetting: (*judge).judgeChecks,
	fsm.StateCopiesSetting: (*judge).judgeStateCopies,
}

func (j *judge) judgeSettings() {
	for old, now := range fsm.ChangedRows(j.tx, j.tx.Settings) {
		was, is := fsm.ValueOf(old), fsm.ValueOf(now)
		if rule, ok := settingRules[max(was.ID, is.ID)]; ok {
			rule(j, j.before(), j.tx.Tables)
		}
	}
}

func (j *judge) addIf(isLost bool, reason string) {
	if isLost {
		j.reasons = append(j.reasons, reason)
	}
}

func (j *judge) judgeChecks(before, after *fsm.Tables) {
	was, is := before.Maintenance(), after.Maintenance()

	j.addIf(isRarer(is.VerifyEvery, was.VerifyEvery) || is.VerifyPercent < was.VerifyPercent,
		"it verifies less of the backups")
	j.addIf(isRarer(is.DrillEvery, was.DrillEvery) || is.DrillFiles < was.DrillFiles, "it restores less in drills")
	j.addIf(isRarer(is.ScrubEvery, was.ScrubEvery), "it scrubs the storages less often")
}

func (j *judge) judgeStateCopies(before, after *fsm.Tables) {
	was, is := before.StateCopies(), after.StateCopies()

	switch {
	case was.Key == nil:
	case is.Key == nil:
		j.add("it ends the copies of the state")
	default:
		j.addIf(is.Key.Recipient != was.Key.Recipient || !bytes.Equal(is.Key.Identity, was.Key.Identity),
			"it replaces the passphrase that a recovery needs")
		j.addIf(isRarer(is.Every, was.Every) || is.KeepLast < was.KeepLast || is.KeepDaily < was.KeepDaily,
			"it keeps fewer copies of the state")
		j.addIf(isRarer(is.RehearseEvery, was.RehearseEvery), "it rehearses the recovery less often")
	}
}

// isRarer compares intervals in which 0 means never.
func isRarer(every, before time.Duration) bool { return before != 0 && (every == 0 || every > before) }
