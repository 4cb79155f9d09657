package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path"
	"slices"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/workload"
	"bcm/fsm"
)

// maxBaseAge is a little less than a day, so that each base begins at the same slot of a schedule.
const maxBaseAge = fsm.Day - 2*time.Minute

// logBreak says why the server's log doesn't continue the stored one. Other errors may pass, so they only fail
// the backup.
type logBreak string

func (e logBreak) Error() string { return string(e) }

// backupRun is a backup of a server.
type backupRun struct {
	*workload.Run
	server   *server
	others   []otherServer
	standbys []*server // no longer connected
	slot     slot

	before state // of the parent; zero if there is none
	state  state // of what the builder has
	cursor workload.Cursor
}

// Backup implements [workload.Kind].
func Backup(ctx context.Context, run *workload.Run) (workload.Cursor, error) {
	b := &backupRun{Run: run}
	if json.Unmarshal(run.Parent.State, &b.before) != nil {
		b.before = state{}
	}

	if err := b.findPrimary(ctx); err != nil {
		return workload.Cursor{}, err
	}
	defer disconnect(b.server.sql)

	if err := b.prepareSlot(ctx); err != nil {
		return workload.Cursor{}, err
	}
	if err := b.store(ctx); err != nil {
		return workload.Cursor{}, err
	}

	b.planSlotAdvance()
	return b.describe(), context.Cause(ctx)
}

func (b *backupRun) store(ctx context.Context) error {
	if b.Full && b.before.Base.Start != 0 {
		b.holdLog(ctx)
	}

	// The log comes first, because the checkpoint of a base may drop the part that no slot keeps.
	err := b.continueLog(ctx)
	if err == nil && (b.Full || b.needsBase() && !b.LogOnly) {
		err = b.renewBase(ctx)
	}

	const maxTries = 3 // a tablespace may be added during each copy
	for try := 0; try < maxTries; try++ {
		reason, isBreak := errors.AsType[logBreak](err)
		if !isBreak {
			break
		}

		err = b.beginHistory(ctx, reason)
	}

	return err
}

// describe returns the cursor of the finished backup, and adds its warnings.
func (b *backupRun) describe() workload.Cursor {
	c, s := b.cursor, &b.state
	s.Server, s.Slot = b.server.address, b.slot.name

	for _, file := range s.Base.Damage {
		b.Omit(fsm.Omission{Path: path.Join("/", dataDir, file), Kind: fsm.TornFile},
			"the server has found a page with a wrong checksum in this file; repair it, and back up with --level full")
	}
	if c.Risk = cmp.Or(s.BaseFailure, c.Risk); c.Risk != "" {
		b.Warn(c.Risk)
	}

	c.Identity, c.Position = b.server.systemID, uint64(s.Log.Marker)
	c.ReadFrom, c.NeedsCopy = b.server.String(), b.needsBase()
	c.Covers, c.Sizes = s.covers(), []fsm.PathSize{{Path: "the server", Bytes: s.Base.Bytes}}
	c.Timeline, c.Repeated = b.server.timeline, s.Repeated

	if c.Break != "" && b.Parent.Identity == b.server.systemID {
		c.ForkedAt = uint64(b.server.forkFrom(b.before.Log.Timeline))
	}
	if c.Break != "" && b.hasReturnedFromBranch() {
		c.Contested = fsm.Span{From: b.before.SwitchedAt, To: c.Covers.From}
	}

	c.State, _ = json.Marshal(s) // it has only texts and numbers

	return c
}

// warnOfRisk keeps the client from counting as protected. The first risk counts.
func (b *backupRun) warnOfRisk(text string) { b.cursor.Risk = cmp.Or(b.cursor.Risk, text) }

// continueLog takes the newest base and its log from the parent, and adds the log since.
func (b *backupRun) continueLog(ctx context.Context) error {
	switch {
	case b.before.Base.Start == 0:
		return logBreak("no earlier backup can be read")
	case b.Parent.Identity != b.server.systemID:
		return logBreak("it is another server now")
	}

	b.state, b.cursor.History = b.before, b.Parent.History
	b.state.Previous = nil
	b.state.Repeated = slices.DeleteFunc(slices.Clone(b.state.Repeated), func(s fsm.Span) bool {
		return s.To < b.state.Base.Ended
	})

	first, last := b.server.segments.suffix(b.state.Base.Start), b.server.segments.suffix(b.state.Log.Marker)
	isWholeSegment := func(name string) bool {
		return len(name) == 8+len(first) && first <= name[8:] && name[8:] < last
	}

	err := cmp.Or(b.Builder.Keep(ctx, logDir, isWholeSegment),
		b.Builder.Keep(ctx, "", func(name string) bool { return name == dataDir || name == tablespacesDir }))
	if errors.Is(err, backup.ErrCorrupt) {
		return logBreak("the backup before is damaged, and perhaps earlier ones too")
	}
	if err != nil {
		return err
	}

	if b.state.Log.Timeline != b.server.timeline {
		b.state.SwitchedAt = b.state.Log.At
	}

	b.catchUp(ctx)
	return b.fetchLog(ctx)
}

func (b *backupRun) needsBase() bool {
	s := &b.state
	hasRested := s.Log.At.Sub(s.Base.Ended) > fsm.CopyPause // a copy may take a day itself
	isOld := hasRested && s.Log.At.Sub(s.Base.Began) > maxBaseAge

	return isOld || s.Base.Timeline != s.Log.Timeline || s.BaseFailure != ""
}
