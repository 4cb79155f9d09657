package table

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

// codec is the encoding of the log, of snapshots, and of calls between managers and
// agents: deterministic CBOR. Depth and container sizes are limited, because the bytes may
// come from a damaged disk.
//
// Text may be invalid UTF-8, since file names may be.
type codec struct {
	enc    cbor.EncMode
	strict cbor.DecMode // for the log and snapshots: unknown and duplicate fields are errors
	dec    cbor.DecMode // between members, whose versions may differ
}

func newCodec() codec {
	enc, err := cbor.CoreDetEncOptions().EncMode()
	if err != nil {
		panic(err) // the options are constants
	}

	options := cbor.DecOptions{
		IndefLength:      cbor.IndefLengthForbidden,
		MaxNestedLevels:  16,
		MaxArrayElements: maxElements,
		MaxMapPairs:      1 << 16,
		UTF8:             cbor.UTF8DecodeInvalid,
	}

	dec, err := options.DecMode()
	if err != nil {
		panic(err) // the options are constants
	}

	options.DupMapKey = cbor.DupMapKeyEnforcedAPF
	options.ExtraReturnErrors = cbor.ExtraDecErrorUnknownField
	strict, err := options.DecMode()
	if err != nil {
		panic(err) // the options are constants
	}

	return codec{enc, strict, dec}
}

// maxElements is the maximum length of an encoded list, and so of a batch of commands.
const maxElements = 1 << 20

// defaultCodec never changes once the program runs.
var defaultCodec = newCodec()

// Encode returns the encoding of v.
func Encode(v any) ([]byte, error) { return defaultCodec.enc.Marshal(v) }

// Decode decodes data into v and ignores unknown fields, which a newer program may have
// sent.
func Decode(data []byte, v any) error { return defaultCodec.dec.Unmarshal(data, v) }

// DecodeStrict decodes data into v and refuses unknown and duplicate fields.
func DecodeStrict(data []byte, v any) error { return defaultCodec.strict.Unmarshal(data, v) }

// MustEncode encodes rows and commands, whose types are known to have an encoding.
func MustEncode(v any) []byte {
	b, err := defaultCodec.enc.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("table: %T has no encoding: %v", v, err))
	}
	return b
}
