package table

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
)

// rowReader decodes the rows of a snapshot several times faster than the codec, which
// would take most of the time of a restart. It reads what [MustEncode] wrote, fields in
// order, and leaves everything else to the codec.
type rowReader struct {
	fields   []fieldReader
	interner *Interner
}

// fieldReader is a field of a row, or of a struct in it.
type fieldReader struct {
	key    []byte // as encoded
	index  []int
	kind   reflect.Kind
	fields []fieldReader // of a struct

	last   string // the previous text, which most rows repeat in some fields
	misses int    // texts in a row that the interner didn't have
}

// Major types of CBOR: the upper three bits of a value's first byte (RFC 8949, section 3.1).
const (
	cborUnsigned = 0
	cborNegative = 1
	cborText     = 3
	cborArray    = 4
	cborMap      = 5
	cborSimple   = 7

	cborFalse = 20
	cborTrue  = 21
)

func newRowReader(row reflect.Type, shared *Interner) *rowReader {
	return &rowReader{fieldReaders(row, nil), shared}
}

// fieldReaders returns the fields of a struct in the order in which they are encoded.
func fieldReaders(t reflect.Type, at []int) (all []fieldReader) {
	for i := range t.NumField() {
		f := t.Field(i)
		index := append(slices.Clip(at), i)
		name, _, _ := strings.Cut(f.Tag.Get("cbor"), ",")
		switch {
		case f.Anonymous && name == "" && f.Type.Kind() == reflect.Struct:
			all = append(all, fieldReaders(f.Type, index)...)
		case f.IsExported() && name != "-":
			r := fieldReader{
				key:   MustEncode(cmp.Or(name, f.Name)),
				index: index,
				kind:  f.Type.Kind(),
			}
			if r.kind == reflect.Struct {
				r.fields = fieldReaders(f.Type, nil)
			}

			all = append(all, r)
		}
	}

	slices.SortFunc(all, func(a, b fieldReader) int { return bytes.Compare(a.key, b.key) })
	return all
}

// read decodes a row into a pointer to an empty one.
func (r *rowReader) read(data []byte, row any) error {
	value := reflect.ValueOf(row).Elem()
	rest, ok := r.readStruct(data, value, r.fields)
	if ok && len(rest) == 0 {
		return nil
	}

	value.SetZero()
	return DecodeStrict(data, row)
}

// readStruct decodes a struct and returns the bytes behind it; false leaves it to the codec.
func (r *rowReader) readStruct(data []byte, to reflect.Value, fields []fieldReader) (rest []byte, ok bool) {
	kind, pairs, data := cborHead(data)
	if kind != cborMap {
		return nil, false
	}

	next := 0
	for range pairs {
		for next < len(fields) && !bytes.HasPrefix(data, fields[next].key) {
			next++
		}

		if next == len(fields) {
			return nil, false
		}

		f := &fields[next]
		if data, ok = r.readValue(data[len(f.key):], to.FieldByIndex(f.index), f); !ok {
			return nil, false
		}

		next++
	}

	return data, true
}

// readValue decodes the value of a field.
func (r *rowReader) readValue(data []byte, to reflect.Value, f *fieldReader) (rest []byte, ok bool) {
	kind, n, rest := cborHead(data)
	switch f.kind {
	case reflect.String:
		if kind != cborText || n > uint64(len(rest)) {
			return nil, false
		}
		to.SetString(f.text(rest[:n], r.interner))
		return rest[n:], true
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		value := int64(n)
		if kind == cborNegative {
			value = -1 - value
		}
		if kind > cborNegative || int64(n) < 0 || to.OverflowInt(value) {
			return nil, false
		}

		to.SetInt(value)
		return rest, true
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		if kind != cborUnsigned || to.OverflowUint(n) {
			return nil, false
		}
		to.SetUint(n)
		return rest, true
	case reflect.Bool:
		to.SetBool(n == cborTrue)
		return rest, kind == cborSimple && len(data)-len(rest) == 1 && (n == cborTrue || n == cborFalse)
	case reflect.Struct:
		return r.readStruct(data, to, f.fields)
	}

	list, isTexts := to.Addr().Interface().(*[]string)
	if isTexts && kind == cborArray && n <= uint64(len(rest)) {
		*list = make([]string, n)
		return r.readTexts(rest, *list, f)
	}

	rest, err := defaultCodec.strict.UnmarshalFirst(data, to.Addr().Interface())
	return rest, err == nil
}

func (r *rowReader) readTexts(data []byte, list []string, f *fieldReader) (rest []byte, ok bool) {
	for i := range list {
		kind, n, rest := cborHead(data)
		if kind != cborText || n > uint64(len(rest)) {
			return nil, false
		}

		list[i], data = f.text(rest[:n], r.interner), rest[n:]
	}

	return data, true
}

// text allocates no string that is known. It stops looking in fields such as ids.
func (f *fieldReader) text(b []byte, shared *Interner) string {
	const maxMisses = 10_000

	if f.last == string(b) {
		return f.last
	}

	if f.misses < maxMisses {
		if known, ok := shared.texts[string(b)]; ok {
			f.last, f.misses = known, 0
			return known
		}
	}

	f.last = string(b)
	f.misses++
	return f.last
}

// cborHead splits the head of a value into its major type and its argument, which is a
// length or the value itself. An unreadable head has the type 0xff.
func cborHead(data []byte) (kind byte, n uint64, rest []byte) {
	const unreadable = 0xff
	if len(data) == 0 {
		return unreadable, 0, nil
	}

	kind = data[0] >> 5
	n = uint64(data[0] & 31)
	rest = data[1:]
	if n < 24 {
		return kind, n, rest
	}

	size := 1 << (n - 24)
	if n > 27 || len(rest) < size {
		return unreadable, 0, nil
	}

	var b [8]byte
	copy(b[8-size:], rest)
	return kind, binary.BigEndian.Uint64(b[:]), rest[size:]
}
