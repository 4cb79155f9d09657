package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"bcm/agent/backup/workload"
	"bcm/fsm"
)

const limitAdvice = "a replication slot could fill the server's disk; choose a limit that fits there, and run: " +
	`psql -c "ALTER SYSTEM SET max_slot_wal_keep_size = '20GB'" -c "SELECT pg_reload_conf()"`

// slot is the task's replication slot, as the backup has found it.
type slot struct {
	name string
	room int64    // max_slot_wal_keep_size; negative if there is no limit
	kept position // from here on, the server keeps its log

	held string // the temporary slot of a copy, or ""

	wasMissing bool
	wasIdle    bool // so the server has ended it
}

// prepareSlot makes the server keep its log for this backup and the next, and lets it drop what is safe in the grid.
func (b *backupRun) prepareSlot(ctx context.Context) error {
	name := b.Source.SlotOf(b.TaskID)
	if b.TaskID == "" { // the slot ends with the connection
		name = b.server.temporarySlot()
	}

	var limit, flushed, kind, kept, user, whyLost string
	err := b.server.ask(ctx, `SELECT pg_size_bytes(current_setting('max_slot_wal_keep_size')),
		pg_current_wal_flush_lsn(), slot_type, CASE WHEN wal_status <> 'lost' THEN restart_lsn END,
		(SELECT pid FROM pg_stat_activity WHERE pid = active_pid AND application_name <> 'bcm'),
		to_jsonb(s) ->> 'invalidation_reason'
		FROM (SELECT) AS always LEFT JOIN pg_replication_slots AS s ON slot_name = '`+name+`'`,
		&limit, &flushed, &kind, &kept, &user, &whyLost)

	b.slot = slot{
		name:       name,
		room:       parseNumber(limit),
		kept:       parsePosition(kept),
		wasMissing: kind == "",
		wasIdle:    whyLost == "idle_timeout",
	}

	switch {
	case err != nil:
		return err
	case kind == "logical" || user != "" && b.Source.Slot != "":
		return fmt.Errorf("another program uses the slot %s; give the task one of its own with --slot", name)
	case user != "":
		b.Warn(fmt.Sprintf("another program uses the task's slot; to end it: SELECT pg_terminate_backend(%s)", user))
		return nil
	case b.slot.room < 0 && kept == "":
		return errors.New(limitAdvice)
	case b.slot.room < 0:
		b.Warn(limitAdvice)
	case kept == "":
		return cmp.Or(b.reviveSlot(ctx), b.endFormerSlot(ctx))
	}

	// It is advanced in each run, even by nothing, or else it would count as idle.
	b.slot.kept = max(b.slot.kept, b.droppableBefore(b.slot.kept, parsePosition(flushed), b.slot.room))
	return cmp.Or(b.server.advanceSlot(ctx, name, b.slot.kept), b.endFormerSlot(ctx))
}

// reviveSlot creates the task's slot if it is missing or lost.
func (b *backupRun) reviveSlot(ctx context.Context) error {
	const query = `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
			WHERE slot_name = '%s' AND (wal_status = 'lost' OR restart_lsn IS NULL) AND NOT active;
		SELECT pg_create_physical_replication_slot('%[1]s', true, %t)
			WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '%[1]s')`

	return b.server.ask(ctx, fmt.Sprintf(query, b.slot.name, b.TaskID == ""))
}

func (s *server) temporarySlot() string { return fmt.Sprint("bcm_", s.sql.PID()) }

// advanceSlot lets the server drop the segments before a position. It leaves a slot alone that it can't move.
func (s *server) advanceSlot(ctx context.Context, name string, to position) error {
	const query = `SELECT pg_replication_slot_advance(slot_name, greatest(restart_lsn, '%s')) FROM pg_replication_slots
		WHERE slot_name = '%s' AND wal_status <> 'lost' AND (NOT active OR active_pid = pg_backend_pid())`

	return s.ask(ctx, fmt.Sprintf(query, s.segments.start(to), name))
}

// holdLog makes a temporary slot that keeps the log for a copy, because the backups beside it move the task's.
func (b *backupRun) holdLog(ctx context.Context) {
	b.slot.held = b.server.temporarySlot()
	query := fmt.Sprintf("SELECT pg_copy_physical_replication_slot('%s', '%s', true)", b.slot.name, b.slot.held)
	if err := b.server.ask(ctx, query); err != nil { // the server may keep enough anyway
		b.Notes = append(b.Notes, "the copy has no slot of its own: "+err.Error())
	}
}

// planSlotAdvance lets the server drop the stored log at once if it writes so much that the slot may not last until the
// next backup has begun. It yields to the backups beside a copy.
func (b *backupRun) planSlotAdvance() {
	written := int64(b.state.Log.Marker) - int64(b.Parent.Position)
	if b.TaskID == "" || b.cursor.Break != "" || b.slot.room < 0 || written < b.slot.room/4 {
		return
	}

	b.WhenStored = func(ctx context.Context) {
		s, err := connect(ctx, b.server.config)
		if err != nil {
			return // the next backup does it
		}
		defer disconnect(s.sql)

		var kept string
		_ = s.ask(ctx, "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = '"+b.slot.name+"'", &kept)
		isUnmoved := b.LogOnly || parsePosition(kept) == b.slot.kept
		if s.startedAt == b.server.startedAt && isUnmoved {
			s.segments = b.server.segments
			_ = s.advanceSlot(ctx, b.slot.name, b.state.Log.Marker) // likewise
		}
	}
}

// endFormerSlot deals with the slot that the task had before --slot was changed. One that bcm has named is dropped,
// but only after a backup with the new one has been recorded.
func (b *backupRun) endFormerSlot(ctx context.Context) error {
	own, former := b.ownSlot(), b.before.Slot
	switch {
	case former != "" && former != own && former != b.slot.name:
		b.Warn(fmt.Sprintf("the task no longer uses the slot %s; "+
			"unless Patroni manages it, run: SELECT pg_drop_replication_slot('%[1]s')", former))
	case b.TaskID == "" || b.slot.name == own:
	case former == b.slot.name:
		return b.server.dropSlot(ctx, own)
	case former == own:
		b.Notes = append(b.Notes, "the next backup drops the former slot "+own)
	}

	return nil
}

// ownSlot returns the name of the task's slot without --slot.
func (b *backupRun) ownSlot() string { return new(fsm.Source).SlotOf(b.TaskID) }

func (s *server) dropSlot(ctx context.Context, name string) error {
	return s.ask(ctx, `SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
		WHERE NOT active AND slot_name = '`+name+`'`)
}

// endSlotOn drops the task's slot on a standby, which has it from its time as the primary.
func (b *backupRun) endSlotOn(ctx context.Context, standby *server) {
	if b.TaskID == "" {
		return
	}

	var named string
	err := cmp.Or(standby.dropSlot(ctx, b.ownSlot()),
		standby.ask(ctx, "SELECT slot_name FROM pg_replication_slots WHERE slot_name = '"+b.Source.Slot+"'", &named))

	switch {
	case err != nil:
		b.Warn(fmt.Sprintf("the standby %s may keep its log for the slot %s: %v", standby.address, b.ownSlot(), err))
	case named != "":
		b.Notes = append(b.Notes, fmt.Sprintf("the standby %s has the slot %s too; unless Patroni manages it, "+
			"run there: SELECT pg_drop_replication_slot('%[2]s')", standby.address, named))
	}
}

// droppableBefore returns the position before which the server may drop its log. It keeps what only one storage has,
// unless that takes half of the slot's room: a lost slot would be worse.
func (b *backupRun) droppableBefore(kept, flushed position, room int64) position {
	reached := func(c workload.Cursor) position {
		if c.Identity != b.server.systemID {
			return 0
		}
		return b.server.segments.start(position(c.Position))
	}

	stored := reached(b.Parent)
	copied := min(reached(b.Copied), stored)
	if int64(flushed-max(kept, copied)) <= room/2 {
		return copied
	}

	if copied < stored {
		b.warnOfRisk("the server has dropped a part of its log that not all copies have yet; " +
			"see bcm storage repository list, or raise max_slot_wal_keep_size")
	}

	return cmp.Or(stored, flushed)
}

// noteOtherSlots names the slots that may be left from removed tasks.
func (b *backupRun) noteOtherSlots(ctx context.Context) error {
	var others string
	err := b.server.ask(ctx, `SELECT string_agg(slot_name, ', ') FROM pg_replication_slots
		WHERE slot_name ~ '^bcm(_|$)' AND NOT temporary AND slot_name <> '`+b.Source.SlotOf(b.TaskID)+`'`, &others)
	if others != "" {
		b.Notes = append(b.Notes, "the server also keeps its log for "+others+
			"; drop the slot of a removed task with: SELECT pg_drop_replication_slot('NAME')")
	}

	return err
}
