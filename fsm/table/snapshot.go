package table

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
)

// A snapshot is a magic text, a header, the rows of each table in the order of their ids,
// an empty record, and the SHA-256 of everything before it. A record is its length in four
// bytes, big endian, and that many bytes of CBOR.

const (
	snapshotMagic   = "bcm-snapshot-1\n"
	maxRecord       = 16 << 20
	maxSnapshotRows = 1 << 40
)

// Header is the beginning of a snapshot.
type Header struct {
	// active version of the stored formats; a program must understand it to read the rows
	Version int         `cbor:"version"`
	Index   uint64      `cbor:"index"`
	At      Time        `cbor:"at"`
	Tables  []TableSize `cbor:"tables"`
}

// TableSize says how many rows of a table follow.
type TableSize struct {
	Name string `cbor:"name"`
	Rows int    `cbor:"rows"`
}

// WriteSnapshot writes tables. Equal states give equal bytes.
func WriteSnapshot(w io.Writer, head Header, tables []Any) error {
	sum := sha256.New()
	out := bufio.NewWriterSize(io.MultiWriter(w, sum), 1<<18)
	if _, err := out.WriteString(snapshotMagic); err != nil {
		return err
	}

	head.Tables = nil
	for _, t := range tables {
		head.Tables = append(head.Tables, TableSize{t.Name(), t.Len()})
	}

	if err := writeRecord(out, MustEncode(head)); err != nil {
		return err
	}

	for _, t := range tables {
		if err := t.Each(func(row any) error { return writeRecord(out, MustEncode(row)) }); err != nil {
			return err
		}
	}

	if err := errors.Join(writeRecord(out, nil), out.Flush()); err != nil {
		return err
	}

	_, err := w.Write(sum.Sum(nil))
	return err
}

func writeRecord(w io.Writer, data []byte) error {
	var size [4]byte
	binary.BigEndian.PutUint32(size[:], uint32(len(data)))
	if _, err := w.Write(size[:]); err != nil {
		return err
	}

	_, err := w.Write(data)
	return err
}

// ReadSnapshot verifies a snapshot and fills empty tables with it. It refuses one of a
// version above newest. The indexes of the tables are built in the background; code that
// needs one earlier builds it itself.
func ReadSnapshot(r io.Reader, newest int, tables []Any) (Header, error) {
	head, err := readSnapshot(r, newest, func(in *summingReader, e TableSize) error {
		t := findTable(tables, e.Name)
		if t == nil {
			return fmt.Errorf("snapshot has a table %q that this version does not know: update this member", e.Name)
		}
		return t.read(e.Rows, in.record)
	})
	if err != nil {
		return head, err
	}

	var unbuilt []func()
	for _, t := range tables {
		unbuilt = append(unbuilt, t.indexBuilders()...)
	}

	go func() {
		for _, build := range unbuilt {
			build()
		}
	}()

	return head, nil
}

// InspectSnapshot verifies a snapshot and fills one table. It skips all other rows without
// keeping them in memory.
func InspectSnapshot(r io.Reader, newest int, only Any) (Header, error) {
	return readSnapshot(r, newest, func(in *summingReader, e TableSize) error {
		if e.Name == only.Name() {
			return only.read(e.Rows, in.record)
		}

		for range e.Rows {
			if _, err := in.record(); err != nil {
				return err
			}
		}

		return nil
	})
}

func findTable(tables []Any, name string) Any {
	for _, t := range tables {
		if t.Name() == name {
			return t
		}
	}

	return nil
}

// readSnapshot verifies the frame of a snapshot and calls read for each table in it.
func readSnapshot(r io.Reader, newest int, read func(*summingReader, TableSize) error) (head Header, err error) {
	in := &summingReader{r: bufio.NewReaderSize(r, 1<<18), sum: sha256.New()}
	magic := make([]byte, len(snapshotMagic))
	_, err = io.ReadFull(in, magic)
	if err != nil || string(magic) != snapshotMagic {
		return head, errors.New("this is not a bcm snapshot, or one of another format")
	}
	if head, err = readHeader(in, newest); err != nil {
		return head, err
	}

	for _, e := range head.Tables {
		if e.Rows < 0 || e.Rows > maxSnapshotRows {
			return head, fmt.Errorf("snapshot is damaged: table %q claims %d rows", e.Name, e.Rows)
		}
		if err := read(in, e); err != nil {
			return head, err
		}
	}

	end, err := in.record()
	if err != nil || len(end) != 0 {
		return head, errors.New("snapshot is damaged: its end mark is missing")
	}

	want := in.sum.Sum(nil)
	got := make([]byte, len(want))
	_, err = io.ReadFull(in.r, got)
	if err != nil || !bytes.Equal(got, want) {
		return head, errors.New("snapshot is damaged: its checksum does not match")
	}

	return head, nil
}

func readHeader(in *summingReader, newest int) (head Header, err error) {
	data, err := in.record()
	if err != nil {
		return head, err
	}
	if err := DecodeStrict(data, &head); err != nil {
		return head, fmt.Errorf("snapshot header cannot be read: %w", err)
	}
	if head.Version > newest {
		return head, fmt.Errorf("snapshot was written by a newer version (%d, this is %d): update this member",
			head.Version, newest)
	}

	return head, nil
}

// summingReader hashes everything that is read through it.
type summingReader struct {
	r    *bufio.Reader
	sum  hash.Hash
	buf  []byte
	size [4]byte
}

func (s *summingReader) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	s.sum.Write(p[:n])
	return n, err
}

// record returns the next record. Its memory is reused for the one after it.
func (s *summingReader) record() ([]byte, error) {
	if _, err := io.ReadFull(s, s.size[:]); err != nil {
		return nil, fmt.Errorf("snapshot is cut off: %w", err)
	}

	n := int(binary.BigEndian.Uint32(s.size[:]))
	if n > maxRecord {
		return nil, fmt.Errorf("snapshot is damaged: a record claims %d bytes", n)
	}

	s.buf = s.buf[:0]
	for len(s.buf) < n { // the claimed length may be wrong: allocate only for bytes that are there
		part := min(n-len(s.buf), 64<<10)
		s.buf = slices.Grow(s.buf, part)
		got, err := io.ReadFull(s, s.buf[len(s.buf):len(s.buf)+part])
		s.buf = s.buf[:len(s.buf)+got]

		if err != nil {
			return nil, fmt.Errorf("snapshot is cut off: %w", err)
		}
	}

	return s.buf, nil
}
