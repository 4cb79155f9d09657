package backup

import (
	"strings"

	"bcm/internal/advice"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/fsm"
)

func inWords(names []string) string { return strings.ReplaceAll(strings.Join(names, ", "), "_", " ") }

// doubtsText names the parts of a condition that [backupState] doesn't show.
func doubtsText(b client.Backup) string {
	switch c := command.ConditionOf(b); {
	case !c.Usable:
		return ""
	case c.Integrity == fsm.BackupUnchecked:
		return inWords(append([]string{string(c.Integrity)}, c.Flags...))
	default:
		return inWords(c.Flags)
	}
}

// conditionField describes the condition of a backup, and what to do about it.
func conditionField(b client.Backup) string {
	integrity, text := command.ConditionOf(b).Integrity, command.ConditionText(b)
	if text == "" {
		return string(integrity)
	}

	if command.ConditionOf(b).Has(fsm.FlagOffSite) {
		return "it " + text + "\nmount that disk, to restore the backup or to bring it back to a fixed storage"
	}

	return "it " + text + map[fsm.Integrity]string{
		fsm.BackupUnchecked: "\nto check it: bcm backup verify " + b.Id,
		fsm.BackupDamaged:   "\nto heal it: bcm storage repository repair " + advice.Quote(b.Repository),
		fsm.BackupLost:      "\nrun a new backup, then delete this one",
	}[integrity]
}
