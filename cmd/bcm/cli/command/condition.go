package command

import (
	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// ConditionOf returns the condition of a backup. The API gives none for a backup in the bin or on a SEP sesam
// server, although the first can be given up, and the second suspicious.
func ConditionOf(b client.Backup) fsm.Condition {
	switch {
	case b.Condition != nil:
		return fsm.Condition{
			Integrity: fsm.Integrity(*b.Condition),
			Flags:     format.Value(b.Flags),
			Usable:    format.Value(b.Usable),
		}
	case format.Value(b.GivenUp):
		return fsm.Condition{Integrity: fsm.BackupGivenUp}
	case b.Anomaly != nil:
		return fsm.Condition{Flags: []string{"suspicious"}, Usable: true}
	}

	return fsm.Condition{}
}

// ConditionText completes a sentence that begins with "the backup". It is empty if nothing is in doubt.
func ConditionText(b client.Backup) string {
	if b.ConditionText != nil { // a newer manager may know more flags
		return *b.ConditionText
	}
	return ConditionOf(b).Text()
}
