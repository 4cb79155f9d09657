package fsm

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm/table"
)

// A snapshot is restored through the log. Its pieces come first and are stored as rows; the
// last entry replaces the state by the snapshot that they form. So all managers switch at
// the same index, and one that was away catches up as usual.

// Piece is a part of a snapshot that is being restored.
type Piece struct {
	Meta        // ID is that of the upload, a slash, and the number of the piece
	Data []byte `cbor:"data"` // of a snapshot compressed by gzip
}

// MaxPiece is the greatest size of a piece, in bytes.
const MaxPiece = 512 << 10

var pieces = table.Define(table.Schema[Piece]{
	Name:  "pieces",
	Meta:  func(p *Piece) *Meta { return &p.Meta },
	Since: 2,
})

func (*Piece) define() (schema table.AnySchema, commands []kind) {
	return pieces, []kind{
		command[StagePiece]("snapshot.stage", 2, "", "system").routine(),
		command[DropPieces]("snapshot.drop", 2, "", "system plan").routine(),
		command[ReplaceState]("snapshot.replace", 2, "", "system"),
	}
}

// Upload returns the id of the snapshot that the piece belongs to.
func (p *Piece) Upload() string {
	upload, _, _ := strings.Cut(p.ID, "/")
	return upload
}

func pieceID(upload string, number int) string { return fmt.Sprintf("%s/%08d", upload, number) }

// StagePiece adds a piece of a snapshot. The first piece drops the pieces of all other
// uploads.
type StagePiece struct {
	Upload string `cbor:"upload"`
	Number int    `cbor:"number"` // from 0
	Last   bool   `cbor:"last,omitempty"`
	Data   []byte `cbor:"data"`
}

func (c *StagePiece) apply(tx *Tx) (string, error) {
	if c.Upload == "" || strings.Contains(c.Upload, "/") || c.Number < 0 || len(c.Data) > MaxPiece {
		return "", Errorf(Invalid, "this is not a piece of a snapshot")
	}
	id := pieceID(c.Upload, c.Number)
	if c.Number == 0 {
		tx.dropPieces(c.Upload)
	} else if _, ok := tx.Pieces.Get(pieceID(c.Upload, c.Number-1)); !ok {
		return "", Errorf(Conflict, "another snapshot is being restored, or the restore of this one was aborted: start again")
	}
	put(tx, tx.Pieces, &Piece{Meta: Meta{ID: id}, Data: c.Data})
	if c.Last && tx.ahead != nil {
		tx.ahead.Store(readAhead(c.Upload, tx.staged(c.Upload)))
	}
	return id, nil
}

// DropPieces aborts the restore of a snapshot.
type DropPieces struct {
	Upload string `cbor:"upload"`
}

func (c *DropPieces) apply(tx *Tx) (string, error) {
	for p := range tx.Pieces.All() {
		if p.Upload() == c.Upload {
			tx.dropPieces("")
			return c.Upload, nil
		}
	}
	return "", notFound("snapshot", c.Upload)
}

// dropPieces drops the pieces of all uploads except one.
func (tx *Tx) dropPieces(but string) {
	for _, p := range slices.Collect(tx.Pieces.All()) {
		if p.Upload() != but {
			drop(tx, tx.Pieces, p.ID)
		}
	}
}

// staged returns the data of an upload.
func (tx *Tx) staged(upload string) (all [][]byte) {
	for p := range tx.Pieces.All() {
		if p.Upload() == upload {
			all = append(all, p.Data)
		}
	}
	return all
}

// ReplaceState replaces the state by the staged snapshot. The managers stay as they are
// now. The recovery epoch grows, so that orders from the time after the snapshot are older
// than all later ones.
type ReplaceState struct {
	Upload string `cbor:"upload"`
	Sum    []byte `cbor:"sum"` // SHA-256 of all pieces together
}

func (c *ReplaceState) apply(tx *Tx) (string, error) {
	all := tx.staged(c.Upload)
	if len(all) == 0 {
		return "", Errorf(Conflict, "the snapshot was not uploaded, or its restore was aborted: start again")
	}
	sum := sha256.New()
	for _, data := range all {
		sum.Write(data)
	}
	if !bytes.Equal(sum.Sum(nil), c.Sum) {
		return "", Errorf(Conflict, "a part of the snapshot is missing: start again")
	}
	r := tx.takeAhead(c.Upload)
	if r == nil || r.pieces != len(all) {
		r = readAhead(c.Upload, all)
	}
	<-r.done
	if r.err != nil {
		return "", Errorf(Invalid, "%v", r.err)
	}
	if string(r.view.Setting(ClusterID)) != string(tx.Setting(ClusterID)) {
		return "", Errorf(Invalid, "the snapshot is of another cluster")
	}
	if r.view.Version() > tx.Version() {
		return "", Errorf(Conflict, "the snapshot has version %d of the stored formats, which the managers don't use yet: update them first", r.view.Version())
	}
	if err := tx.replace(r.view); err != nil {
		return "", err
	}
	tx.object = Object{}
	tx.aboutCluster()
	tx.detail = "state of index " + strconv.FormatUint(r.view.Index, 10)
	return tx.object.ID, nil
}

// replace puts the state of a snapshot in place of the current one. It keeps what the
// managers need to continue together.
func (tx *Tx) replace(v *View) error {
	was, epoch := *tx.tables, max(tx.Epoch(), v.Epoch())+1
	*tx.tables = *v.tables
	tx.undo = append(tx.undo, func() { *tx.tables = was })
	tx.Pieces = table.New(pieces)
	for _, t := range tx.list() {
		t.Touch()
	}
	tx.At = max(tx.At, v.At)
	if err := tx.keepManagers(&was); err != nil {
		return err
	}
	for _, name := range []string{GossipSetting, GenerationSetting, VersionSetting} {
		if s, ok := was.Settings.Get(name); ok {
			put(tx, tx.Settings, &Setting{Meta{ID: name}, s.Value})
		} else {
			drop(tx, tx.Settings, name)
		}
	}
	put(tx, tx.Settings, &Setting{Meta{ID: RecoveryEpoch}, strconv.AppendUint(nil, epoch, 10)})
	return nil
}

// keepManagers gives the new state the managers of the old one.
func (tx *Tx) keepManagers(was *tables) error {
	stay := make(map[string]bool)
	for old := range was.Nodes.By("role", RoleManager) {
		stay[old.ID] = true
		keepRow(tx, tx.Nodes, *old)
		for cert := range was.Certificates.By("node", old.ID) {
			keepRow(tx, tx.Certificates, *cert)
		}
	}
	for _, m := range slices.Collect(tx.Nodes.By("role", RoleManager)) {
		if stay[m.ID] {
			continue
		}
		if _, err := (&RemoveNode{ID: m.ID, Force: true}).apply(tx); err != nil {
			return err
		}
	}
	return nil
}

// keepRow copies a row of the state that is being replaced.
func keepRow[T any](tx *Tx, t Table[T], row T) {
	t.Meta(&row).Index = tx.Index
	t.Set(&row)
}

// Replaced returns the index at which the state was last replaced as a whole, such as by a
// restored snapshot; 0 when it never was. Caches that are older than this index may be
// wrong, even for rows that have not changed since.
func (t *tables) Replaced() uint64 {
	if s, ok := t.Settings.Get(RecoveryEpoch); ok {
		return s.Index
	}
	return 0
}

// ahead is a snapshot that is decoded while the log goes on, so that replacing the state
// takes only a moment.
type ahead struct {
	upload string
	pieces int
	done   chan struct{} // closed when view and err are set
	view   *View
	err    error
}

func readAhead(upload string, all [][]byte) *ahead {
	r := &ahead{upload: upload, pieces: len(all), done: make(chan struct{})}
	parts := make([]io.Reader, len(all))
	for i, data := range all {
		parts[i] = bytes.NewReader(data)
	}
	go func() {
		defer close(r.done)
		plain, err := gzip.NewReader(io.MultiReader(parts...))
		if err != nil {
			r.err = fmt.Errorf("the snapshot is damaged: %w", err)
			return
		}
		r.view, r.err = ReadSnapshot(plain)
	}()
	return r
}

// takeAhead returns the decoded snapshot of an upload, once; nil when there is none.
func (tx *Tx) takeAhead(upload string) *ahead {
	if tx.ahead == nil {
		return nil
	}
	r := tx.ahead.Swap(nil)
	if r == nil || r.upload != upload {
		return nil
	}
	return r
}

// Staged waits until a staged snapshot is decoded and can replace the state at once.
func (f *FSM) Staged(ctx context.Context, upload string) error {
	r := f.ahead.Load()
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
