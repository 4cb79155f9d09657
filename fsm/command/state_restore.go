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

	fsm.Put(tx, tx.Pieces, &fsm.Piece{ID: id, Data: c.Data})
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
	if err := replaceState(tx, snapshot); err != nil {
		return "", err
	}

	tx.Object = fsm.ObjectRef{}
	tx.SetClusterObject()
	tx.Detail = "state of index " + strconv.FormatUint(snapshot.Index, 10)

	return tx.Object.ID, nil
}

// CheckSnapshotFormat refuses, before the log, a snapshot that the managers can't read or migrate yet.
func CheckSnapshotFormat(present *fsm.Tables, format int) error {
	switch active := present.Version(); {
	case format > active:
		return fsm.Errorf(fsm.Conflict,
			"the snapshot has version %d of the stored formats, the managers use %d: upgrade all managers first",
			format, active)
	case format < active && present.AwaitsFormat(17): // the previous release would skip most migrations
		return fsm.Errorf(fsm.Conflict,
			"the snapshot has version %d of the stored formats, and its migration needs version %d: "+
				"upgrade all managers first", format, fsm.Version)
	}

	return nil
}

// TryRestore returns the state that a restore of a snapshot would leave. It changes neither view.
func TryRestore(present, snapshot *fsm.View, at table.Time) (*fsm.View, error) {
	state, saved := present.Fork(), *snapshot
	saved.Tables = snapshot.Fork().Writable

	tx := state.Begin(present.Index+1, 0, max(at, present.At), "system:restore")
	if err := replaceState(tx, &saved); err != nil {
		return nil, err
	}

	state.Publish(tx.Index, present.Term, tx.At)
	return state.Now(), nil
}

// replaceState puts the state of a snapshot in place of the present one, and merges the two.
func replaceState(tx *fsm.Tx, snapshot *fsm.View) error {
	if string(snapshot.Setting(fsm.ClusterID)) != string(tx.Setting(fsm.ClusterID)) {
		return fsm.Errorf(fsm.Invalid, "the snapshot is of another cluster")
	}

	if snapshot.Version() > tx.Version() {
		return fsm.Errorf(fsm.Conflict,
			"the snapshot has version %d of the stored formats, which the managers don't use yet: update them first",
			snapshot.Version())
	}

	r := &restoration{tx: tx, savedAt: snapshot.At, descends: snapshot.Epoch() == tx.Epoch()}
	r.present = tx.ReplaceTables(snapshot)
	if err := keepManagers(tx, r.present); err != nil {
		return err
	}

	if r.present.ReplaysBefore(15) {
		restoreLegacy(r)
		return nil
	}

	return r.merge()
}

// merge applies the declared rules, and then those that concern the result as a whole.
func (r *restoration) merge() error {
	savedVersion := r.tx.Version()
	r.apply(settingRules)
	if r.tx.AwaitsFormat(17) {
		migrateOnlyServers(r.tx, savedVersion)
	} else {
		migrate(r.tx, savedVersion)
	}

	if err := removeReplacedServers(r); err != nil {
		return err
	}

	r.adopted = adoptedPairings(r.tx.Tables, r.present, savedVersion >= 15)
	r.apply(tableRules)

	restrainSync(r)
	awaitLostMachines(r.tx, r.present)
	OutdateStateCopies(r.tx)

	return nil
}

func (r *restoration) apply(all []declaration) {
	for _, d := range all {
		for name := range strings.FieldsSeq(d.names) {
			for _, rule := range d.rules {
				rule.restore(r, name)
			}
		}
	}
}

func raiseEpoch(r *restoration) {
	putSetting(r.tx, fsm.RecoveryEpoch, strconv.AppendUint(nil, max(r.tx.Epoch(), r.present.Epoch())+1, 10))
}

// presentAuthority keeps a setting of a CA that was rotated, because the nodes have its certificates.
type presentAuthority struct{}

func (presentAuthority) restore(r *restoration, name string) {
	if r.present.Rotation().Steps > 0 {
		presentSetting{}.restore(r, name)
	}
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
