package table

import (
	"crypto/sha256"
	"encoding/binary"
)

// Sum identifies a set of rows regardless of the order in which they were stored: it is
// the sum of the hashes of all rows. Each change updates it, so a digest of the whole
// state costs nothing.
type Sum [4]uint64

func (s *Sum) add(o Sum) {
	for i := range s {
		s[i] += o[i]
	}
}

func (s *Sum) subtract(o Sum) {
	for i := range s {
		s[i] -= o[i]
	}
}

func (t *store[R]) Sum() Sum { return t.sum }

func (t *store[R]) rowSum(row R) Sum {
	if t.schema.Canonical != nil {
		row = t.schema.Canonical(row)
	}
	return t.sumOf(MustEncode(row))
}

// sumOf returns the sum of a row from its encoding.
func (t *store[R]) sumOf(encoded []byte) Sum {
	h := sha256.New()
	h.Write([]byte(t.schema.Name + "\x00"))
	h.Write(encoded)
	var b [32]byte
	h.Sum(b[:0])

	var s Sum
	for i := range s {
		s[i] = binary.BigEndian.Uint64(b[8*i:])
	}

	return s
}
