package postgres

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"bcm/agent/backup/workload"
)

const (
	smallestChunk = 128 << 10

	errSetBack logBreak = "the server's log differs from the stored one: the server was set back to an earlier state"
)

// fetchLog commits a marker, and stores the log up to it. It fetches the end of the stored log again: a server
// whose disk was set back has the same ID, timeline and slot, and only these bytes show it.
func (b *backupRun) fetchLog(ctx context.Context, stored tail, of base) (tail, error) {
	s := b.server
	next, err := s.commitMarker(ctx)
	switch {
	case err != nil:
		return next, err
	case next.End < stored.End:
		return next, errSetBack
	case next.At < stored.At:
		return next, logBreak("the server's clock has gone back")
	}

	check := &logCheck{base: of, from: stored.Marker, marker: next.Marker}
	next.Sum, err = b.storeSegments(ctx, stored, next, check)
	if err == nil && s.history != "" {
		file := logFile(fmt.Sprintf("%08X.history", s.timeline), next, of)
		err = b.Builder.Add(ctx, file, strings.NewReader(s.history))
	}

	return next, cmp.Or(err, check.result())
}

// storeSegments returns [tail.Sum] for the next tail.
func (b *backupRun) storeSegments(ctx context.Context, stored, next tail, check *logCheck) ([]byte, error) {
	s := b.server
	stream := &logStream{ctx: ctx, server: s, at: s.segments.start(stored.Marker)}
	defer stream.close()

	oldEnd := &rangeHash{sha256.New(), stream.at, stream.at, stored.End}
	newEnd := &rangeHash{sha256.New(), stream.at, s.segments.start(next.Marker), next.End}
	hashed := io.TeeReader(stream, io.MultiWriter(oldEnd, newEnd))
	records := &recordScanner{found: check.add}

	for stream.at < next.End {
		stream.follow(s.timelineOf(stream.at))
		file := logFile(fmt.Sprintf("%08X%s", stream.timeline, s.segments.suffix(stream.at)), next, check.base)
		filled := io.MultiReader(io.LimitReader(hashed, int64(next.End-stream.at)), zeros{})
		segment := io.TeeReader(io.LimitReader(filled, int64(s.segments)), records)

		if err := b.Builder.Add(ctx, file, segment); err != nil {
			return nil, b.explainMissing(err)
		}
		if stored.Sum != nil && stream.at >= stored.End && !bytes.Equal(oldEnd.Sum(nil), stored.Sum) {
			return nil, errSetBack
		}
	}

	return newEnd.Sum(nil), nil
}

func logFile(name string, end tail, of base) workload.File {
	return workload.File{
		Path:      logDir + "/" + name,
		Mode:      0o600,
		Modified:  end.At.Time(),
		Owner:     of.Owner,
		ChunkSize: smallestChunk,
	}
}

// logCheck finds out whether the recovery of a base gets through a new part of the log.
type logCheck struct {
	base         base
	from, marker position

	obstacle  error
	hasCommit bool // after the marker
}

func (c *logCheck) add(r *record) {
	if r.at >= c.from && c.obstacle == nil && !c.hasCommit {
		c.obstacle, c.hasCommit = r.obstacle(&c.base), r.at >= c.marker && r.transactionTime() != 0
	}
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
	case b.state.Log.Marker != 0 && (b.hadNoSlot || b.state.Log.Timeline != b.server.timeline):
		return logBreak("no slot has kept that part of the log; for switchovers, " +
			"raise wal_keep_size on all servers, and with Patroni use --slot")
	}

	return logBreak("the server has dropped that part of its log; raise max_slot_wal_keep_size, or back up more often")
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
