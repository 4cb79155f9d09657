package fsm

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/klauspost/compress/zstd"

	"bcm/fsm/table"
)

// RunWarnings are the warnings and the other output of a run. They have a table of their own
// because few runs have any, which keeps the rows of backups small.
type RunWarnings struct {
	table.Meta          // ID is that of the backup or job
	Texts      []string `cbor:"texts"`         // the first ones
	Log        []string `cbor:"log,omitempty"` // other output
}

// Limits on the stored warnings.
const (
	MaxRunsWithWarnings   = 10_000 // the oldest are dropped first
	MaxWarningsPerRun     = 50
	MaxWarningBytes       = 1 << 9
	MaxWarningBytesPerRun = 8 << 10
)

// RunWarningsSchema describes the table and its indexes.
var RunWarningsSchema = table.Define(table.Schema[RunWarnings]{
	Name: "warnings",
	Meta: func(w *RunWarnings) *table.Meta { return &w.Meta },
})

// NewTable returns an empty table for these rows.
func (*RunWarnings) NewTable() table.Any { return table.New(RunWarningsSchema) }

// WarningList has all warnings of a run, each with its path. [RunWarnings] only has the first
// ones, as texts.
type WarningList struct {
	table.Meta // ID is that of the backup or job
	PackedWarnings
}

// Bounds on lists of warnings.
const (
	MaxTotalListBytes = 32 << 20 // bytes of all lists; the oldest are dropped first
	MaxMissingPaths   = 5        // how many missing paths a list names
	minListBytes      = 1 << 10  // a smaller list counts as this size
)

// WarningListSchema describes the table and its indexes.
var WarningListSchema = table.Define(table.Schema[WarningList]{
	Name:  "warning_lists",
	Meta:  func(w *WarningList) *table.Meta { return &w.Meta },
	Since: 3,
})

// NewTable returns an empty table for these rows.
func (*WarningList) NewTable() table.Any { return table.New(WarningListSchema) }

// Size returns how much a list counts towards [MaxTotalListBytes].
func (w *WarningList) Size() int { return max(len(w.Packed), minListBytes) }

// ListedWarning says what is wrong with one path.
type ListedWarning struct{ Path, Reason string }

// PackedWarnings has all warnings of a run, as the node reports it.
type PackedWarnings struct {
	Count   int64    `cbor:"count"`             // warnings in the list
	Omitted int64    `cbor:"more,omitempty"`    // warnings that did not fit; they are only in the log of the node
	Packed  []byte   `cbor:"packed,omitempty"`  // see [PackWarnings]
	Missing int64    `cbor:"missing,omitempty"` // files and folders that could not be read, and are not in the backup
	Paths   []string `cbor:"paths,omitempty"`   // the first of the missing paths
}

// Bounds on lists.
const (
	MaxPackedWarnings = 256 << 10 // bytes of a list
	maxUnpacked       = 16 << 20  // bytes of a list before it is packed
)

// PackWarnings compresses as many of the warnings as fit into a list. The format is zstd;
// the path and the reason of each warning end with a zero byte.
func PackWarnings(all []ListedWarning) (PackedWarnings, error) {
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return PackedWarnings{}, err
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
		if len(packed) <= MaxPackedWarnings {
			return PackedWarnings{
				Count:   int64(n),
				Omitted: int64(len(all) - n),
				Packed:  packed,
			}, nil
		}

		n = n * MaxPackedWarnings / len(packed)
	}

	return PackedWarnings{Omitted: int64(len(all))}, nil
}

// Warnings returns the warnings of a packed list.
func (w *PackedWarnings) Warnings() ([]ListedWarning, error) {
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
	all := make([]ListedWarning, 0, len(parts)/2)
	for i := 0; i+1 < len(parts); i += 2 {
		all = append(all, ListedWarning{parts[i], parts[i+1]})
	}

	return all, nil
}
