package index

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/klauspost/compress/zstd"

	"bcm/fsm"
)

// A storage keeps an index snapshot in its bucket, so that a new machine needn't ask about each object.
//
// It is a zstd stream of records, each preceded by its length as a varint. The first record is the
// header in JSON. The others are the objects, in the order of their keys, so that a reader can
// follow a listing of the bucket without holding the snapshot in memory.
//
// Anybody with the bucket's access keys can write a snapshot. A reader therefore limits the size of records,
// and its caller must not trust their content.

const (
	snapshotVersion = 1
	maxRecordBytes  = 64 << 10
	windowBytes     = 1 << 20
)

// ErrNewerSnapshot is returned for an index snapshot that a newer version of bcm wrote.
var ErrNewerSnapshot = errors.New("the index snapshot was written by a newer version of bcm")

type header struct {
	Format    int           `json:"format"`
	Tampering fsm.Tampering `json:"tampering,omitzero"`
}

// SnapshotWriter writes an index snapshot.
type SnapshotWriter struct {
	compressor *zstd.Encoder
	digest     hash.Hash
}

// NewSnapshotWriter begins an index snapshot. It includes the tampering that the storage has seen, so that a
// node that replaces the storage reports it too.
func NewSnapshotWriter(out io.Writer, tampering fsm.Tampering) (*SnapshotWriter, error) {
	compressor, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithWindowSize(windowBytes), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}

	record, err := json.Marshal(header{Format: snapshotVersion, Tampering: tampering})
	if err != nil {
		return nil, err
	}

	w := &SnapshotWriter{compressor: compressor, digest: sha256.New()}

	return w, w.write(record)
}

// Add appends an object. Objects must be added in the order of their keys.
func (w *SnapshotWriter) Add(o Object) error {
	record, err := o.MarshalBinary()
	if err != nil {
		return err
	}

	return w.write(record)
}

func (w *SnapshotWriter) write(record []byte) error {
	framed := append(binary.AppendUvarint(nil, uint64(len(record))), record...)
	w.digest.Write(framed)
	_, err := w.compressor.Write(framed)

	return err
}

// Close ends the snapshot. It returns a digest that is equal for snapshots with the same content.
func (w *SnapshotWriter) Close() (digest []byte, err error) {
	return w.digest.Sum(nil), w.compressor.Close()
}

// SnapshotReader reads an index snapshot.
type SnapshotReader struct {
	// Tampering is what the writer of the snapshot had seen.
	Tampering fsm.Tampering

	decompressor *zstd.Decoder
	records      *bufio.Reader
}

// NewSnapshotReader reads the header of an index snapshot. The caller must close the reader.
func NewSnapshotReader(in io.Reader) (*SnapshotReader, error) {
	decompressor, err := zstd.NewReader(in, zstd.WithDecoderMaxWindow(windowBytes), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}

	r := &SnapshotReader{decompressor: decompressor, records: bufio.NewReader(decompressor)}
	if err := r.readHeader(); err != nil {
		r.Close()
		return nil, err
	}

	return r, nil
}

func (r *SnapshotReader) readHeader() error {
	record, err := r.read()
	if err != nil {
		return err
	}

	var h header
	if err := json.Unmarshal(record, &h); err != nil {
		return err
	}
	if h.Format > snapshotVersion {
		return ErrNewerSnapshot
	}

	r.Tampering = h.Tampering

	return nil
}

// Next returns the next object, or [io.EOF] after the last one.
func (r *SnapshotReader) Next() (o Object, err error) {
	record, err := r.read()
	if err != nil {
		return o, err
	}
	if err := o.UnmarshalBinary(record); err != nil {
		return o, errors.New("invalid object: " + err.Error()) // not wrapped: the node's own index isn't damaged
	}

	return o, nil
}

func (r *SnapshotReader) read() ([]byte, error) {
	length, err := binary.ReadUvarint(r.records)
	if err != nil {
		return nil, err
	}
	if length > maxRecordBytes {
		return nil, fmt.Errorf("a record has %d bytes instead of at most %d", length, maxRecordBytes)
	}

	record := make([]byte, length)
	if _, err := io.ReadFull(r.records, record); err != nil {
		return nil, errors.New("incomplete record: " + err.Error())
	}

	return record, nil
}

// Close releases the reader's memory.
func (r *SnapshotReader) Close() { r.decompressor.Close() }
