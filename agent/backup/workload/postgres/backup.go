package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/workload"
	"bcm/fsm"
)

const (
	// maxBaseAge is a little less than a day, so that each base begins at the same slot of a schedule.
	maxBaseAge = fsm.Day - 2*time.Minute
	// baseRetryPause keeps a frequent task from reading a server without end.
	baseRetryPause = time.Hour
)

// logBreak says why the server's log doesn't continue the stored one. Other errors may pass, so they only fail
// the backup.
type logBreak string

func (e logBreak) Error() string { return string(e) }

// backupRun is a backup of a server.
type backupRun struct {
	*workload.Run
	server    *server
	state     state // of what the builder has
	risk      string
	hadNoSlot bool
}

// Backup implements [workload.Kind].
func Backup(ctx context.Context, run *workload.Run) (c workload.Cursor, _ error) {
	s, err := connect(ctx, run.Source.Postgres, run.Secret("PGPASSWORD"))
	if err != nil {
		return c, err
	}
	defer disconnect(s.sql)

	b := &backupRun{Run: run, server: s}
	if err := b.prepareSlot(ctx); err != nil {
		return c, err
	}

	// The log comes first, because the checkpoint of a base may drop the part that no slot keeps.
	err = b.continueLog(ctx)
	if reason, isBreak := errors.AsType[logBreak](err); isBreak {
		c.Break, b.state = string(reason), state{}
		b.Builder.Remove(dataDir, tablespacesDir, logDir)
		err = b.addBase(ctx)
	} else if err == nil {
		b.renewBase(ctx)
	}
	if err != nil {
		return c, err
	}

	if c.Risk = cmp.Or(b.state.BaseFailure, b.risk); c.Risk != "" {
		b.Warn(c.Risk)
	}

	c.Identity, c.Position = s.systemID, uint64(b.state.Log.Marker)
	c.Covers, c.Sizes = b.state.covers(), []fsm.PathSize{{Path: "the server", Bytes: b.state.Base.Bytes}}
	c.State, err = json.Marshal(b.state)

	return c, cmp.Or(err, context.Cause(ctx))
}

// continueLog takes the newest base and its log from the parent, and adds the log since.
func (b *backupRun) continueLog(ctx context.Context) error {
	if json.Unmarshal(b.Parent.State, &b.state) != nil {
		return logBreak("no earlier backup can be read")
	}
	if b.Parent.Identity != b.server.systemID {
		return logBreak("it is another server now")
	}

	b.state.Previous = nil
	first, last := b.server.segments.suffix(b.state.Base.Start), b.server.segments.suffix(b.state.Log.Marker)
	isWholeSegment := func(name string) bool {
		return len(name) == 8+len(first) && first <= name[8:] && name[8:] < last
	}

	err := cmp.Or(b.Builder.Keep(ctx, logDir, isWholeSegment),
		b.Builder.Keep(ctx, "", func(name string) bool { return name == dataDir || name == tablespacesDir }))
	if errors.Is(err, backup.ErrCorrupt) {
		return logBreak("the backup before is damaged")
	}
	if err == nil {
		b.state.Log, err = b.fetchLog(ctx, b.state.Log, b.state.Base)
	}

	return err
}

// renewBase adds a base if one is due. If that fails, the log is still worth storing.
func (b *backupRun) renewBase(ctx context.Context) {
	s, now := &b.state, b.state.Log.At
	isDue := now.Sub(s.Base.Began) > maxBaseAge || s.Base.Timeline != s.Log.Timeline || s.BaseFailure != ""
	if !b.Full && (!isDue || now.Sub(s.BaseFailedAt) < baseRetryPause) {
		return
	}

	if err := b.addBase(ctx); err != nil {
		s.BaseFailedAt = now
		s.BaseFailure = fmt.Sprintf("the log was stored, but no new copy of the server's files (%v); "+
			"it is tried again each hour, and with --level full", err)
	}
}

// addBase copies the server's files, and the log up to their end. It keeps the present base for the time until then.
func (b *backupRun) addBase(ctx context.Context) error {
	const newDir = "new"
	defer b.Builder.Remove(newDir)

	fresh, err := b.fetchBase(ctx, newDir)
	if err != nil {
		return err
	}

	next := state{Base: fresh, Log: tail{Marker: fresh.Start, At: fresh.Ended}}
	oldest := fresh
	if b.state.Base.Start != 0 {
		oldest = b.state.Base
		next.Previous, next.Log = &oldest, b.state.Log
	}

	next.Log, err = b.fetchLog(ctx, next.Log, oldest)
	if err := cmp.Or(err, b.noteOtherSlots(ctx)); err != nil {
		return err
	}

	for _, dir := range []string{dataDir, tablespacesDir} {
		b.Builder.Move(dir, path.Join(previousDir, dir))
		b.Builder.Move(path.Join(newDir, dir), dir)
	}

	b.state = next
	b.Notes = append(b.Notes, "stored a new copy of the server's files")

	return nil
}
