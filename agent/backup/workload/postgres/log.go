package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"bcm/agent/backup/workload"
	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	smallestChunk = 128 << 10

	errSetBack logBreak = "the server's log differs from the stored one: the server was set back, " +
		"or a failover has lost commits"
	errClockBack  logBreak = "the server's clock has gone back"
	errLogDropped logBreak = "the server has dropped that part of its log; " +
		"raise max_slot_wal_keep_size, or back up more often"
	errSlotIdle logBreak = "the server has ended the idle slot; " +
		"raise idle_replication_slot_timeout, or back up more often"
	errNoSlot logBreak = "no slot has kept that part of the log; for switchovers, " +
		"raise wal_keep_size on all servers, and with Patroni use --slot"
)

// segmentSource returns the log from the start of a segment on.
type segmentSource func(start position) (io.Reader, error)

// fetchLog commits a marker, and stores the log up to it. It fetches the end of the stored log again: a server
// whose disk was set back has the same ID, timeline and slot, and only these bytes show it.
func (b *backupRun) fetchLog(ctx context.Context) error {
	s, stored := b.server, b.state.Log
	next, err := s.commitMarker(ctx)
	switch {
	case err != nil:
		return err
	case next.End < stored.End:
		return errSetBack
	case next.At < stored.At:
		return errClockBack
	}

	stream := &logStream{ctx: ctx, server: s, at: s.segments.start(stored.Marker)}
	defer stream.close()

	err = b.extendLog(ctx, next, func(start position) (io.Reader, error) {
		stream.follow(s.timelineOf(start))
		return stream, nil
	})
	if err != nil || s.history == "" {
		return b.explainMissing(err)
	}

	return b.Builder.Add(ctx, b.logFile(fmt.Sprintf("%08X.history", s.timeline), next), strings.NewReader(s.history))
}

// catchUp takes the log that other backups have stored while the parent was saved; the server may have dropped it.
// If that fails, the server is asked as usual.
func (b *backupRun) catchUp(ctx context.Context) {
	var ahead state
	if json.Unmarshal(b.Ahead.State, &ahead) != nil || ahead.Log.Marker <= b.state.Log.Marker {
		return
	}

	file := io.NopCloser(nil)
	defer func() { file.Close() }()

	err := b.extendLog(ctx, ahead.Log, func(start position) (io.Reader, error) {
		timeline := min(b.server.timelineOf(start), ahead.Log.Timeline)
		next, err := b.Builder.OpenAhead(ctx, logDir+"/"+b.server.segments.name(timeline, start))
		if err == nil {
			file.Close()
			file = next
		}

		return file, err
	})
	if err != nil {
		b.Notes = append(b.Notes, "the log could not be taken from the backup before: "+err.Error())
	}
}

// extendLog stores the segments from the end of the stored log up to a new one.
func (b *backupRun) extendLog(ctx context.Context, next tail, source segmentSource) error {
	segments, stored := b.server.segments, b.state.Log
	first := segments.start(stored.Marker)

	oldEnd := &rangeHash{sha256.New(), first, first, stored.End}
	newEnd := &rangeHash{sha256.New(), first, segments.start(next.Marker), next.End}
	check := &logCheck{
		from:     stored.Marker,
		marker:   next.Marker,
		newest:   stored.At,
		repeated: b.state.Repeated,
	}
	records := &recordScanner{found: check.add}

	for start := first; start < next.End; start += position(segments) {
		content, err := source(start)
		if err != nil {
			return err
		}

		written := io.TeeReader(io.LimitReader(content, int64(next.End-start)), io.MultiWriter(oldEnd, newEnd))
		segment := io.TeeReader(io.LimitReader(io.MultiReader(written, zeros{}), int64(segments)), records)
		file := b.logFile(segments.name(b.server.timelineOf(start), start), next)
		if err := b.Builder.Add(ctx, file, segment); err != nil {
			return err
		}

		if stored.Sum != nil && oldEnd.at >= stored.End && !bytes.Equal(oldEnd.Sum(nil), stored.Sum) {
			return errSetBack
		}
	}

	if err := check.result(); err != nil {
		return err
	}

	b.state.Log, b.state.Log.Sum = next, newEnd.Sum(nil)
	b.state.Base.MaxPrepared = max(b.state.Base.MaxPrepared, check.maxPrepared)
	b.state.Repeated = check.repeated

	return nil
}

func (b *backupRun) logFile(name string, end tail) workload.File {
	return workload.File{
		Path:      logDir + "/" + name,
		Mode:      0o600,
		Modified:  end.At.Time(),
		Owner:     b.state.Base.Owner,
		ChunkSize: smallestChunk,
	}
}

// logCheck finds out whether a recovery gets through a new part of the log, and finds each time in it.
type logCheck struct {
	from, marker position
	newest       table.Time // of the commits so far

	obstacle    error
	hasCommit   bool // after the marker
	maxPrepared uint32
	repeated    fsm.Spans
}

// maxOvertaking is how much older than the one before it a commit may be. Each takes its time just before it is logged.
const maxOvertaking = 2 * time.Second

func (c *logCheck) add(r *record) {
	if r.at < c.from || c.obstacle != nil || c.hasCommit {
		return
	}

	at := r.transactionTime()
	c.obstacle, c.hasCommit = r.obstacle(), r.at >= c.marker && at != 0
	switch back := c.newest.Sub(at); {
	case at == 0:
	case back > fsm.MaxDatabaseClockError:
		c.obstacle = errClockBack
	case back > maxOvertaking:
		c.repeated = c.repeated.With(fsm.Span{From: at, To: c.newest})
	}

	c.newest, c.maxPrepared = max(c.newest, at), max(c.maxPrepared, r.maxPrepared())
}

func (c *logCheck) result() error {
	if c.obstacle == nil && !c.hasCommit {
		return errors.New("the log has an unknown format; --postgres needs a usual build of PostgreSQL " +
			"for a processor such as amd64 or arm64, so back up a dump instead (docs/tasks/recipes.md)")
	}
	return c.obstacle
}

// explainMissing turns the error for a missing segment into a break.
func (b *backupRun) explainMissing(err error) error {
	const undefinedFile = "58P01"

	switch refusal, ok := errors.AsType[*pgconn.PgError](err); {
	case !ok || refusal.Code != undefinedFile:
		return err
	case b.slot.wasMissing || b.before.Log.Timeline != b.server.timeline:
		return errNoSlot
	case b.slot.wasIdle:
		return errSlotIdle
	}

	return errLogDropped
}

// rangeHash hashes a part of the log that is written to it.
type rangeHash struct {
	hash.Hash
	at, from, to position
}

func (h *rangeHash) Write(p []byte) (int, error) {
	end := h.at + position(len(p))
	if from, to := max(h.from, h.at), min(h.to, end); from < to {
		h.Hash.Write(p[from-h.at : to-h.at])
	}

	h.at = end
	return len(p), nil
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
