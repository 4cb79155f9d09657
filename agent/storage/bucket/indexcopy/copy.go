package indexcopy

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

	"bcm/agent/storage/bucket/index"
	"bcm/fsm/bucket"
)

const (
	formatVersion  = 1
	maxRecordBytes = 64 << 10
	windowBytes    = 1 << 20
)

// ErrNewer is returned for a copy that a newer version of bcm wrote.
var ErrNewer = errors.New("the copy of the index was written by a newer version of bcm")

type header struct {
	Format    int              `json:"format"`
	Tampering bucket.Tampering `json:"tampering,omitzero"`
}

// Writer writes a copy.
type Writer struct {
	compressor *zstd.Encoder
	digest     hash.Hash
}

// NewWriter begins a copy. The copy includes the tampering that the storage has seen, so that its
// replacement reports it too.
func NewWriter(out io.Writer, tampering bucket.Tampering) (*Writer, error) {
	compressor, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithWindowSize(windowBytes), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}

	record, err := json.Marshal(header{Format: formatVersion, Tampering: tampering})
	if err != nil {
		return nil, err
	}

	w := &Writer{compressor: compressor, digest: sha256.New()}

	return w, w.write(record)
}

// Add appends an object. Objects must be added in the order of their keys.
func (w *Writer) Add(o index.Object) error {
	record, err := o.MarshalBinary()
	if err != nil {
		return err
	}

	return w.write(record)
}

func (w *Writer) write(record []byte) error {
	framed := append(binary.AppendUvarint(nil, uint64(len(record))), record...)
	w.digest.Write(framed)
	_, err := w.compressor.Write(framed)

	return err
}

// Close ends the copy. It returns a digest that is equal for copies with the same content.
func (w *Writer) Close() (digest []byte, err error) { return w.digest.Sum(nil), w.compressor.Close() }

// Reader reads a copy.
type Reader struct {
	// Tampering is what the writer of the copy had seen.
	Tampering bucket.Tampering

	decompressor *zstd.Decoder
	records      *bufio.Reader
}

// NewReader reads the header of a copy. The caller must close the reader.
func NewReader(in io.Reader) (*Reader, error) {
	decompressor, err := zstd.NewReader(in, zstd.WithDecoderMaxWindow(windowBytes), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}

	r := &Reader{decompressor: decompressor, records: bufio.NewReader(decompressor)}
	if err := r.readHeader(); err != nil {
		r.Close()
		return nil, err
	}

	return r, nil
}

func (r *Reader) readHeader() error {
	record, err := r.read()
	if err != nil {
		return err
	}

	var h header
	if err := json.Unmarshal(record, &h); err != nil {
		return err
	}
	if h.Format > formatVersion {
		return ErrNewer
	}

	r.Tampering = h.Tampering

	return nil
}

// Next returns the next object, or [io.EOF] after the last one.
func (r *Reader) Next() (o index.Object, err error) {
	record, err := r.read()
	if err != nil {
		return o, err
	}
	if err := o.UnmarshalBinary(record); err != nil {
		return o, errors.New("invalid object: " + err.Error()) // not wrapped: the node's own index isn't damaged
	}

	return o, nil
}

func (r *Reader) read() ([]byte, error) {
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
func (r *Reader) Close() { r.decompressor.Close() }
