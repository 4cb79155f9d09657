package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"time"

	"bcm/fsm"
	"bcm/internal/panics"
)

// newBaseDir has a base until it is complete.
const newBaseDir = "new"

// renewBase adds a base, and keeps the present one for the time until then. If that fails, the log is still worth
// storing, so the error is only a break.
func (b *backupRun) renewBase(ctx context.Context) error {
	fresh, err := b.copyWithLog(ctx, cmp.Or(b.slot.held, b.slot.name))
	if err == nil && len(fresh.Damage) > 0 && len(b.state.Base.Damage) == 0 { // the old base has these pages intact
		err = fmt.Errorf("the server has found wrong checksums in %s", fsm.JoinOrNone(fresh.Damage))
	}

	if _, isBreak := errors.AsType[logBreak](err); isBreak {
		return err
	}
	if err != nil {
		b.Builder.Remove(newBaseDir)
		b.state.BaseFailure = fmt.Sprintf("the log was stored, but no new copy of the server's files (%v); "+
			"it is tried again each hour, and with --level full", err)

		return nil
	}

	b.state.Previous = new(b.state.Base)
	b.installBase(fresh)

	return nil
}

// beginHistory replaces all that the builder has by a new base and its log.
func (b *backupRun) beginHistory(ctx context.Context, reason logBreak) error {
	if err := b.checkNotOutdated(); err != nil {
		return err
	}
	if b.BeginCopy != nil {
		if err := b.BeginCopy(ctx); err != nil {
			return fmt.Errorf("the log can't be continued, because %s; and %w", string(reason), err)
		}
	}

	if b.slot.held != "" { // the server would end the connection when that slot is lost
		if err := b.server.ask(ctx, "SELECT pg_drop_replication_slot('"+b.slot.held+"')"); err != nil {
			b.Notes = append(b.Notes, err.Error()) // an error drops it too
		}
		b.slot.held = ""
	}

	b.cursor.Break = cmp.Or(b.cursor.Break, string(reason))
	b.cursor.History, b.state = fsm.DeriveID(rand.Text())[:12], state{}
	b.Builder.Remove(dataDir, tablespacesDir, logDir, newBaseDir)

	fresh, err := b.copyWithLog(ctx, b.slot.name) // the slot has nothing to keep for other backups
	if err == nil {
		b.installBase(fresh)
	}

	return err
}

func (b *backupRun) installBase(fresh base) {
	for _, dir := range []string{dataDir, tablespacesDir} {
		b.Builder.Move(dir, path.Join(previousDir, dir))
		b.Builder.Move(path.Join(newBaseDir, dir), dir)
	}

	b.Builder.Remove(newBaseDir)
	b.state.Base, b.state.BaseFailure = fresh, ""
	b.Notes = append(b.Notes, "stored a new copy of the server's files")
}

// copyWithLog stores a base in [newBaseDir], and the log up to its end. The slot holder keeps what is not fetched yet.
func (b *backupRun) copyWithLog(ctx context.Context, holder string) (base, error) {
	copying, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	r, err := b.startBase(copying)
	if err != nil {
		return base{}, err
	}
	defer b.closeBase(r)

	if b.state.Base.Start == 0 {
		b.state = state{Base: r.base, Log: tail{Marker: r.Start, At: r.Began}}
	}

	if err := b.server.advanceSlot(ctx, holder, b.state.Log.Marker); err != nil {
		return base{}, err
	}

	var copyErr error
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		defer panics.Recover(func(caught error) { copyErr = caught })

		copyErr = b.Builder.Apart(copying, r.storeAll)
	}()

	select { // the files of the log get the same owner
	case owner := <-r.ownerFound:
		b.state.Base.Owner = cmp.Or(b.state.Base.Owner, owner)
	case <-copied:
		b.state.Base.Owner = cmp.Or(b.state.Base.Owner, r.Owner)
	}

	follower := &logFollower{backupRun: b, holder: holder, flushedAt: b.state.Log.Marker}
	err = follower.follow(ctx, copied)
	stop(err)
	<-copied

	if err := cmp.Or(err, copyErr); err != nil {
		return base{}, err
	}
	if r.Ended, err = b.server.now(ctx); err != nil {
		return base{}, err
	}

	return r.base, cmp.Or(b.reviveSlot(ctx), follower.fetch(ctx), b.noteOtherSlots(ctx))
}

// logFollower fetches the log during a copy, because the server keeps only a limited amount.
type logFollower struct {
	*backupRun
	holder    string
	flushedAt position // up to here, the storage has the log
}

// follow fetches each finished segment, until a channel is closed.
func (f *logFollower) follow(ctx context.Context, end <-chan struct{}) error {
	ticker := time.NewTicker(time.Second / 2)
	defer ticker.Stop()

	for {
		select {
		case <-end:
			return nil
		case <-ticker.C:
		}

		var written string
		err := f.server.ask(ctx, "SELECT pg_current_wal_flush_lsn()", &written)
		if err == nil && f.server.segments.start(parsePosition(written)) > f.state.Log.Marker {
			err = f.fetch(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// fetch also keeps the backlog of uploads small, since nothing fetches the log while the last ones are sent.
func (f *logFollower) fetch(ctx context.Context) error {
	err := f.fetchLog(ctx)
	reason, _ := errors.AsType[logBreak](err)
	if reason == errLogDropped || reason == errSlotIdle || reason == errNoSlot {
		return errors.New("the server writes its log faster than it can be stored; " +
			"raise max_slot_wal_keep_size, or the task's --limit")
	}
	if err != nil {
		return err
	}

	marker := f.state.Log.Marker
	if err := f.server.advanceSlot(ctx, f.holder, marker); err != nil {
		return err
	}
	if f.slot.room < 0 || int64(marker-f.flushedAt) < f.slot.room/8 {
		return nil
	}

	f.flushedAt = marker
	return f.Builder.Flush(ctx)
}
