package backupapi

import (
	"strconv"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
)

// ConditionFields say whether a backup can be restored.
type ConditionFields struct {
	// Whether the storages have its data: intact, unchecked, damaged, lost or given_up. Absent if it has stored
	// nothing, was deleted, or belongs to a SEP sesam server
	Condition string `json:"condition,omitempty"`

	// Doubts about what it contains, such as suspicious, incomplete and drill_failed. Later versions may add more
	Flags []string `json:"flags,omitempty"`

	// The condition and the flags in words that follow "the backup". Absent if it is intact and has no flags
	ConditionText string `json:"condition_text,omitempty"`

	// Whether it can be chosen as the newest backup, such as for a restore of its task
	Usable bool `json:"usable,omitempty"`
}

// conditionOf is zero for the backup of a SEP sesam server, whose data the grid doesn't check.
func conditionOf(v *fsm.View, b *fsm.Backup) fsm.Condition {
	if model.ServerOfBackup(b) != "" {
		return fsm.Condition{}
	}
	return v.Condition(b)
}

// awaitedStorage is empty for a backup that has no data to wait for.
func awaitedStorage(v *fsm.View, b *fsm.Backup) string {
	if !b.IsStored() || v.IsBackupLost(b) {
		return ""
	}
	return v.AwaitedStorage(b)
}

// showCondition also sets the older fields that show parts of the condition.
func showCondition(v *fsm.View, b *fsm.Backup, out *Backup) {
	c := conditionOf(v, b)
	out.ConditionFields = ConditionFields{string(c.Integrity), c.Flags, c.Text(), c.Usable}
	if storage := awaitedStorage(v, b); storage != "" {
		out.AwaitedStorage = model.NodeName(v, storage)
	}

	out.Lost = v.IsLostEverywhere(b)
	out.GivenUp = b.GivenUp && (b.IsStored() || b.Bin != nil)

	passed, failed := v.DrillResults(b)
	if out.TestedAt = model.TimeOrNil(passed); failed != nil {
		out.DrillError = failed.Error
	}
}

var (
	byCondition = listing.Filter[fsm.Backup]{
		Name:          "condition",
		Summary:       "Condition of the backup, or one of its flags",
		AllowedValues: fsm.ConditionNames(),
		HasInView:     func(v *fsm.View, b *fsm.Backup, key string) bool { return conditionOf(v, b).Has(key) },
	}

	byUsable = boolFilter("usable", "Only backups that can be chosen as the newest, or only the others",
		func(v *fsm.View, b *fsm.Backup) bool { return conditionOf(v, b).Usable })

	byReadable = boolFilter("readable", "Only usable backups that an available storage has, or only the others",
		func(v *fsm.View, b *fsm.Backup) bool { return conditionOf(v, b).Usable && v.AwaitedStorage(b) == "" })

	byLost = boolFilter("lost", "Only backups missing from every storage, or only the others",
		(*fsm.View).IsLostEverywhere)

	byRoutine = boolFilter("routine", "Only the flawless earlier backups of frequent tasks, or only the others",
		func(v *fsm.View, b *fsm.Backup) bool {
			t, _ := v.Tasks.Get(b.Task)
			return v.IsRoutineBackup(b) && b.Status.Ended() && b.Slot < t.LastSlot &&
				len(v.Condition(b).Warnings()) == 0
		})
)

func boolFilter[T any](name, summary string, is func(*fsm.View, *T) bool) listing.Filter[T] {
	return listing.Filter[T]{
		Name:          name,
		Summary:       summary,
		AllowedValues: []string{"true", "false"},
		HasInView:     func(v *fsm.View, row *T, key string) bool { return strconv.FormatBool(is(v, row)) == key },
	}
}
