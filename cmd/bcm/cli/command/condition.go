package command

import (
	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// ConditionOf returns the condition of a backup. It makes one up from the fields that managers before 0.12.0 send.
func ConditionOf(b client.Backup) (c fsm.Condition) {
	switch {
	case b.Condition != nil:
		c.Integrity = fsm.Integrity(*b.Condition)
		c.Flags, c.Usable = format.Value(b.Flags), format.Value(b.Usable)
	case format.Value(b.GivenUp):
		c.Integrity = fsm.BackupGivenUp
	case format.Value(b.Lost):
		c.Integrity = fsm.BackupLost
	case b.Status == string(fsm.Succeeded) || b.Status == string(fsm.Warning):
		c.Usable = true
		if b.Anomaly != nil || b.DrillError != nil {
			c.Flags = []string{"suspicious"}
		}
	}

	return c
}

// ConditionText completes a sentence that begins with "the backup". It is empty if nothing is in doubt.
func ConditionText(b client.Backup) string {
	if b.ConditionText != nil { // a newer manager may know more flags
		return *b.ConditionText
	}
	return ConditionOf(b).Text()
}
