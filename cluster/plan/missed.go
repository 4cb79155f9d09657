package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// recordMissed returns the command that records the slots for which a task will get no backup, if there
// are any. due is the slot for which it gets one, if any. That backup hides slots beyond the limit of a command.
func (c *schedulePass) recordMissed(t *fsm.Task, due time.Time) []fsm.Command {
	cmd := &command.MissSlots{Task: t.ID}
	for slot := c.slotAfter(c.lastUsed(t).Time()); len(cmd.Slots) < command.MaxMissedSlots; slot = c.slots.Next(slot) {
		if slot.IsZero() || !c.isGivenUp(t, slot, due) {
			break
		}
		cmd.Slots = append(cmd.Slots, table.At(slot))
	}

	if len(cmd.Slots) == 0 {
		return nil
	}

	return []fsm.Command{cmd}
}

// isGivenUp reports whether a later slot has taken the place of a slot, or it is too late for it.
func (c *schedulePass) isGivenUp(t *fsm.Task, slot, due time.Time) bool {
	if !due.IsZero() {
		return slot.Before(due)
	}

	begin := c.startTime(t, slot)
	return !begin.After(c.now) && c.missed(slot, begin)
}
