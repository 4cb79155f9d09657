package warninglist

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// Warning says what is wrong with one path.
type Warning struct{ Path, Reason string }

// List has all warnings of a run, as the node reports it.
type List struct {
	Count   int64    `cbor:"count"`             // warnings in the list
	Omitted int64    `cbor:"more,omitempty"`    // warnings that did not fit; they are only in the log of the node
	Packed  []byte   `cbor:"packed,omitempty"`  // see [Pack]
	Missing int64    `cbor:"missing,omitempty"` // files and folders that could not be read, and are not in the backup
	Paths   []string `cbor:"paths,omitempty"`   // the first of the missing paths
}

// Bounds on lists.
const (
	MaxPacked   = 256 << 10 // bytes of a list
	maxUnpacked = 16 << 20  // bytes of a list before it is packed
)

// Pack compresses as many of the warnings as fit into a list. The format is zstd;
// the path and the reason of each warning end with a zero byte.
func Pack(all []Warning) (List, error) {
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return List{}, err
	}

	var text bytes.Buffer
	ends := make([]int, 0, len(all)) // offsets in text at which the warnings end
	for _, w := range all {
		for _, part := range []string{w.Path, w.Reason} {
			text.WriteString(strings.ReplaceAll(part, "\x00", "\uFFFD"))
			text.WriteByte(0)
		}

		if text.Len() > maxUnpacked {
			break
		}

		ends = append(ends, text.Len())
	}

	for n := len(ends); n > 0; n = n * 9 / 10 {
		packed := packer.EncodeAll(text.Bytes()[:ends[n-1]], nil)
		if len(packed) <= MaxPacked {
			return List{
				Count:   int64(n),
				Omitted: int64(len(all) - n),
				Packed:  packed,
			}, nil
		}

		n = n * MaxPacked / len(packed)
	}

	return List{Omitted: int64(len(all))}, nil
}

// Warnings returns the warnings of a packed list.
func (w *List) Warnings() ([]Warning, error) {
	if len(w.Packed) == 0 {
		return nil, nil
	}

	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxUnpacked))
	if err != nil {
		return nil, err
	}
	defer unpacker.Close()

	text, err := unpacker.DecodeAll(w.Packed, nil)
	if err != nil {
		return nil, fmt.Errorf("the list of warnings can't be read: %w", err)
	}

	parts := strings.Split(string(text), "\x00")
	all := make([]Warning, 0, len(parts)/2)
	for i := 0; i+1 < len(parts); i += 2 {
		all = append(all, Warning{parts[i], parts[i+1]})
	}

	return all, nil
}
