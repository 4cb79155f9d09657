package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"bcm/agent/backup/workload"
)

const limitAdvice = "a replication slot could fill the server's disk; choose a limit that fits there, and run: " +
	`psql -c "ALTER SYSTEM SET max_slot_wal_keep_size = '20GB'" -c "SELECT pg_reload_conf()"`

// prepareSlot makes the server keep its log for this backup and the next, and lets it drop what is safe in the grid.
func (b *backupRun) prepareSlot(ctx context.Context) error {
	name := b.Source.SlotOf(b.TaskID)
	if b.TaskID == "" { // the slot ends with the connection
		name = fmt.Sprint("bcm_", b.server.sql.PID())
	}

	var limit, flushed, kind, kept, user string
	err := b.server.ask(ctx, `SELECT pg_size_bytes(current_setting('max_slot_wal_keep_size')),
		pg_current_wal_flush_lsn(), slot_type, CASE WHEN wal_status <> 'lost' THEN restart_lsn END, active_pid
		FROM (SELECT) AS always LEFT JOIN pg_replication_slots ON slot_name = '`+name+`'`,
		&limit, &flushed, &kind, &kept, &user)

	room := parseNumber(limit)
	switch {
	case err != nil:
		return err
	case kind == "logical" || user != "" && b.Source.Slot != "":
		return fmt.Errorf("another program uses the slot %s; give the task one of its own with --slot", name)
	case user != "":
		b.Warn(fmt.Sprintf("another program uses the task's slot; to end it: SELECT pg_terminate_backend(%s)", user))
		return nil
	case room < 0 && kept == "":
		return errors.New(limitAdvice)
	case room < 0:
		b.Warn(limitAdvice)
	case kept == "":
		return b.createSlot(ctx, name, kind != "")
	}

	to := b.releasable(parsePosition(kept), parsePosition(flushed), room)
	if to <= parsePosition(kept) {
		return nil
	}

	return b.server.ask(ctx, fmt.Sprintf("SELECT pg_replication_slot_advance('%s', '%s')", name, to))
}

func (b *backupRun) createSlot(ctx context.Context, name string, isLost bool) error {
	query := fmt.Sprintf("SELECT pg_create_physical_replication_slot('%s', true, %t)", name, b.TaskID == "")
	if isLost {
		query = fmt.Sprintf("SELECT pg_drop_replication_slot('%s'); %s", name, query)
	}

	b.hadNoSlot = !isLost
	return b.server.ask(ctx, query)
}

// releasable returns the position before which the server may drop its log. It keeps what only one storage has,
// unless that takes half of the slot's room: a lost slot would be worse.
func (b *backupRun) releasable(kept, flushed position, room int64) position {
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
		b.risk = "the server has dropped a part of its log that not all copies have yet; " +
			"see bcm storage repository list, or raise max_slot_wal_keep_size"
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
