package fsm

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"strings"

	"bcm/fsm/table"
)

// A snapshot is restored through the log. Its pieces come first and are stored as rows; the
// last entry replaces the state by the snapshot that they form. So all managers switch at
// the same index, and one that was away catches up as usual.

// Piece is a part of a snapshot that is being restored.
type Piece struct {
	table.Meta        // ID is that of the upload, a slash, and the number of the piece
	Data       []byte `cbor:"data"` // of a snapshot compressed by gzip
}

// MaxPiece is the greatest size of a piece, in bytes.
const MaxPiece = 512 << 10

// PieceSchema describes the table and its indexes.
var PieceSchema = table.Define(table.Schema[Piece]{
	Name:  "pieces",
	Meta:  func(p *Piece) *table.Meta { return &p.Meta },
	Since: 2,
})

// NewTable returns an empty table for these rows.
func (*Piece) NewTable() table.Any { return table.New(PieceSchema) }

// Upload returns the id of the snapshot that the piece belongs to.
func (p *Piece) Upload() string {
	upload, _, _ := strings.Cut(p.ID, "/")
	return upload
}

// ReplacedAtIndex returns the index at which the state was last replaced as a whole, such as by a
// restored snapshot; 0 when it never was. Caches that are older than this index may be
// wrong, even for rows that have not changed since.
func (t *Tables) ReplacedAtIndex() uint64 {
	if s, ok := t.Settings.Get(RecoveryEpoch); ok {
		return s.Index
	}
	return 0
}

// ReplacedAt returns the time of [Tables.ReplacedAtIndex]. Proofs from before that time don't count: a
// restored state doesn't know what was deleted after it was saved.
func (t *Tables) ReplacedAt() table.Time {
	if s, ok := t.Settings.Get(RecoveryEpoch); ok {
		return s.UpdatedAt
	}
	return 0
}

// prefetch is a snapshot that is decoded while the log goes on, so that replacing the state
// takes only a moment.
type prefetch struct {
	upload string
	pieces int
	done   chan struct{} // closed when view and err are set
	view   *View
	err    error
}

func startPrefetch(upload string, all [][]byte) *prefetch {
	r := &prefetch{
		upload: upload,
		pieces: len(all),
		done:   make(chan struct{}),
	}

	parts := make([]io.Reader, len(all))
	for i, data := range all {
		parts[i] = bytes.NewReader(data)
	}

	go func() {
		defer close(r.done)
		unzipped, err := gzip.NewReader(io.MultiReader(parts...))
		if err != nil {
			r.err = fmt.Errorf("the snapshot is damaged: %w", err)
			return
		}

		r.view, r.err = ReadSnapshot(unzipped)
	}()

	return r
}

// takePrefetch returns the decoded snapshot of an upload, once; nil when there is none.
func (tx *Tx) takePrefetch(upload string) *prefetch {
	r := tx.prefetch.Swap(nil)
	if r == nil || r.upload != upload {
		return nil
	}
	return r
}

// WaitStaged waits until a staged snapshot is decoded and can replace the state at once.
func (s *State) WaitStaged(ctx context.Context, upload string) error {
	r := s.prefetch.Load()
	if r == nil || r.upload != upload {
		return nil
	}

	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ReplaceTables replaces all tables by those of a snapshot, and returns the former ones.
func (tx *Tx) ReplaceTables(v *View) *Tables {
	previous := *tx.Tables
	*tx.Tables = *v.Tables
	tx.undo = append(tx.undo, func() { *tx.Tables = previous })
	tx.Pieces = table.New(PieceSchema)
	for _, t := range tx.List() {
		t.Touch()
	}

	tx.At = max(tx.At, v.At)
	return &previous
}

// Prefetch begins to decode an uploaded snapshot in the background.
func (tx *Tx) Prefetch(upload string, pieces [][]byte) {
	tx.prefetch.Store(startPrefetch(upload, pieces))
}

// DecodeStaged returns the state in an uploaded snapshot. It uses the result of [Tx.Prefetch]
// if there is one.
func (tx *Tx) DecodeStaged(upload string, pieces [][]byte) (*View, error) {
	r := tx.takePrefetch(upload)
	if r == nil || r.pieces != len(pieces) {
		r = startPrefetch(upload, pieces)
	}

	<-r.done
	return r.view, r.err
}
