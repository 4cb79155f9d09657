package command

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

func pieceID(upload string, number int) string { return fmt.Sprintf("%s/%08d", upload, number) }

// StagePiece adds a piece of a snapshot. The first piece drops the pieces of all other
// uploads.
type StagePiece struct {
	Upload string `cbor:"upload"`
	Number int    `cbor:"number"` // from 0
	Last   bool   `cbor:"last,omitempty"`
	Data   []byte `cbor:"data"`
}

// Apply implements [fsm.Command].
func (c *StagePiece) Apply(tx *fsm.Tx) (string, error) {
	if c.Upload == "" || strings.Contains(c.Upload, "/") || c.Number < 0 || len(c.Data) > fsm.MaxPiece {
		return "", fsm.Errorf(fsm.Invalid, "this is not a piece of a snapshot")
	}

	id := pieceID(c.Upload, c.Number)
	if c.Number == 0 {
		dropPieces(tx, c.Upload)
	} else if _, ok := tx.Pieces.Get(pieceID(c.Upload, c.Number-1)); !ok {
		return "", fsm.Errorf(fsm.Conflict,
			"another snapshot is being restored, or the restore of this one was aborted: start again")
	}

	fsm.Put(tx, tx.Pieces, &fsm.Piece{Meta: table.Meta{ID: id}, Data: c.Data})
	if c.Last {
		tx.Prefetch(c.Upload, stagedPieces(tx, c.Upload))
	}

	return id, nil
}

// DropPieces aborts the restore of a snapshot.
type DropPieces struct {
	Upload string `cbor:"upload"`
}

// Apply implements [fsm.Command].
func (c *DropPieces) Apply(tx *fsm.Tx) (string, error) {
	for p := range tx.Pieces.All() {
		if p.Upload() == c.Upload {
			dropPieces(tx, "")
			return c.Upload, nil
		}
	}

	return "", fsm.MissingObject("snapshot", c.Upload)
}

// dropPieces drops the pieces of all uploads except one.
func dropPieces(tx *fsm.Tx, except string) {
	for _, p := range slices.Collect(tx.Pieces.All()) {
		if p.Upload() != except {
			fsm.Drop(tx, tx.Pieces, p.ID)
		}
	}
}

// stagedPieces returns the data of an upload.
func stagedPieces(tx *fsm.Tx, upload string) (all [][]byte) {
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

// Apply refuses a snapshot that is incomplete, of another cluster, or of a newer version.
func (c *ReplaceState) Apply(tx *fsm.Tx) (string, error) {
	all := stagedPieces(tx, c.Upload)
	if len(all) == 0 {
		return "", fsm.Errorf(fsm.Conflict, "the snapshot was not uploaded, or its restore was aborted: start again")
	}

	sum := sha256.New()
	for _, data := range all {
		sum.Write(data)
	}

	if !bytes.Equal(sum.Sum(nil), c.Sum) {
		return "", fsm.Errorf(fsm.Conflict, "a part of the snapshot is missing: start again")
	}

	snapshot, err := tx.DecodeStaged(c.Upload, all)
	if err != nil {
		return "", fsm.Errorf(fsm.Invalid, "%v", err)
	}
	if string(snapshot.Setting(fsm.ClusterID)) != string(tx.Setting(fsm.ClusterID)) {
		return "", fsm.Errorf(fsm.Invalid, "the snapshot is of another cluster")
	}

	if snapshot.Version() > tx.Version() {
		return "", fsm.Errorf(fsm.Conflict,
			"the snapshot has version %d of the stored formats, which the managers don't use yet: update them first",
			snapshot.Version())
	}

	if err := replaceState(tx, snapshot); err != nil {
		return "", err
	}

	tx.Object = fsm.ObjectRef{}
	tx.SetClusterObject()
	tx.Detail = "state of index " + strconv.FormatUint(snapshot.Index, 10)
	if tx.Version() >= fsm.EvidenceSince {
		tx.Detail += "; the audit rows since " + snapshot.At.String() + " are lost"
	}

	return tx.Object.ID, nil
}

// replaceState puts the state of a snapshot in place of the current one. It keeps what the
// managers need to continue together.
func replaceState(tx *fsm.Tx, v *fsm.View) error {
	epoch := max(tx.Epoch(), v.Epoch()) + 1
	previous := tx.ReplaceTables(v)
	if err := keepManagers(tx, previous); err != nil {
		return err
	}

	kept := []string{fsm.GossipSetting, fsm.GenerationSetting, fsm.VersionSetting, fsm.ClockSetting}
	if previous.Rotation().Steps > 0 { // the nodes have the certificates of the present CA
		kept = append(kept, fsm.CACertificate, fsm.CAKey, fsm.RotationSetting)
	}

	for _, name := range kept {
		if s, ok := previous.Settings.Get(name); ok {
			fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: table.Meta{ID: name}, Value: s.Value})
		} else {
			fsm.Drop(tx, tx.Settings, name)
		}
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{
		Meta:  table.Meta{ID: fsm.RecoveryEpoch},
		Value: strconv.AppendUint(nil, epoch, 10),
	})

	keepRepositories(tx, previous)
	keepLastingTokens(tx, previous)

	if previous.Version() >= fsm.EvidenceSince {
		revocations{tx, previous, v.Epoch() == previous.Epoch()}.keep()
		keepProtections(tx, previous)
		awaitLostMachines(tx, previous)
	}
	return nil
}

// keepManagers gives the new state the managers of the old one.
func keepManagers(tx *fsm.Tx, previous *fsm.Tables) error {
	stay := make(map[string]bool)
	for old := range previous.Nodes.By("role", fsm.RoleManager) {
		stay[old.ID] = true
		keepRow(tx, tx.Nodes, *old)
		for cert := range previous.Certificates.By("node", old.ID) {
			keepRow(tx, tx.Certificates, *cert)
		}
	}

	for _, m := range slices.Collect(tx.Nodes.By("role", fsm.RoleManager)) {
		if stay[m.ID] {
			continue
		}
		if _, err := (&RemoveNode{ID: m.ID, Force: true}).Apply(tx); err != nil {
			return err
		}
	}

	return nil
}

// keepRow copies a row of the state that is being replaced.
func keepRow[T any](tx *fsm.Tx, t table.Table[T], row T) {
	t.Meta(&row).Index = tx.Index
	t.Set(&row)
}
