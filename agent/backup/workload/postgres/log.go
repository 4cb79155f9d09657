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
	switch err := cmp.Or(err, b.checkTablespaces(ctx, of)); {
	case err != nil:
		return next, err
	case next.End < stored.End:
		return next, errSetBack
	case next.At < stored.At:
		return next, logBreak("the server's clock has gone back")
	}

	stream := &logStream{ctx: ctx, server: s, at: s.segments.start(stored.Marker)}
	defer stream.close()

	oldEnd := &rangeHash{sha256.New(), stream.at, stream.at, stored.End}
	newEnd := &rangeHash{sha256.New(), stream.at, s.segments.start(next.Marker), next.End}
	hashed := io.TeeReader(stream, io.MultiWriter(oldEnd, newEnd))
	file := workload.File{
		Mode:      0o600,
		Modified:  next.At.Time(),
		Owner:     of.Owner,
		ChunkSize: smallestChunk,
	}

	for stream.at < next.End {
		stream.follow(s.timelineOf(stream.at))
		file.Path = fmt.Sprintf("%s/%08X%s", logDir, stream.timeline, s.segments.suffix(stream.at))
		filled := io.MultiReader(io.LimitReader(hashed, int64(next.End-stream.at)), zeros{})
		if err := b.Builder.Add(ctx, file, io.LimitReader(filled, int64(s.segments))); err != nil {
			return next, b.explainMissing(err)
		}
		if stored.Sum != nil && stream.at >= stored.End && !bytes.Equal(oldEnd.Sum(nil), stored.Sum) {
			return next, errSetBack
		}
	}

	if next.Sum = newEnd.Sum(nil); s.history == "" {
		return next, nil
	}

	file.Path = fmt.Sprintf("%s/%08X.history", logDir, s.timeline)
	return next, b.Builder.Add(ctx, file, strings.NewReader(s.history))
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
