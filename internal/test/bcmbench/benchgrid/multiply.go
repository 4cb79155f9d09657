package benchgrid

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// A snapshot consists of a magic text, records with a length prefix, an empty record, and a
// SHA-256. The first record lists the tables. See package fsm.
const snapshotMagic = "bcm-snapshot-1\n"

type snapshotHeader struct {
	Version int        `cbor:"version"`
	Index   uint64     `cbor:"index"`
	At      table.Time `cbor:"at"`
	Tables  []rowCount `cbor:"tables"`
}

type rowCount struct {
	Name string `cbor:"name"`
	Rows int    `cbor:"rows"`
}

// writeMultipliedSnapshot writes a snapshot in which each backup occurs several times with
// different ids. Creating a million backups by commands would take minutes.
func writeMultipliedSnapshot(v *fsm.View, out io.Writer, times int) error {
	var from bytes.Buffer
	if err := v.WriteSnapshot(&from); err != nil {
		return err
	}

	from.Next(len(snapshotMagic))
	var head snapshotHeader
	if err := table.Decode(nextRecord(&from), &head); err != nil {
		return err
	}

	tables := slices.Clone(head.Tables)
	for i := range head.Tables {
		if head.Tables[i].Name == v.Backups.Name() {
			head.Tables[i].Rows *= times
		}
	}

	first, err := table.Encode(head)
	if err != nil {
		return err
	}

	sum := sha256.New()
	w := bufio.NewWriter(io.MultiWriter(out, sum))
	_, err = w.WriteString(snapshotMagic)
	err = errors.Join(err, putRecord(w, first))
	for _, t := range tables {
		if t.Name == v.Backups.Name() {
			err = errors.Join(err, multiplyRows(v, &from, w, times))
			continue
		}

		for range t.Rows {
			err = errors.Join(err, putRecord(w, nextRecord(&from)))
		}
	}

	if err := errors.Join(err, putRecord(w, nil), w.Flush()); err != nil {
		return err
	}

	_, err = out.Write(sum.Sum(nil))
	return err
}

// multiplyRows writes the rows of the backups, sorted by their new ids.
func multiplyRows(v *fsm.View, from *bytes.Buffer, w io.Writer, times int) error {
	type copied struct {
		id, originalID string
		row            []byte
	}

	all := make([]copied, 0, times*v.Backups.Len())
	for b := range v.Backups.All() {
		row := nextRecord(from)
		for range times {
			all = append(all, copied{pki.NewID(), b.ID, row})
		}
	}

	slices.SortFunc(all, func(a, b copied) int { return cmp.Compare(a.id, b.id) })
	for _, c := range all {
		if err := putRecord(w, bytes.ReplaceAll(c.row, []byte(c.originalID), []byte(c.id))); err != nil {
			return err
		}
	}

	return nil
}

func nextRecord(from *bytes.Buffer) []byte {
	return from.Next(int(binary.BigEndian.Uint32(from.Next(4))))
}

func putRecord(w io.Writer, data []byte) error {
	_, err := w.Write(binary.BigEndian.AppendUint32(nil, uint32(len(data))))
	if err != nil {
		return err
	}

	_, err = w.Write(data)
	return err
}
