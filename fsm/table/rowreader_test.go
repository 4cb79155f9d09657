package table

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// record has a field of each kind that rows have.
type record struct {
	Meta
	Name   string            `cbor:"name"`
	Size   int64             `cbor:"size"`
	Small  int8              `cbor:"small,omitempty"`
	Count  uint32            `cbor:"count"`
	Open   bool              `cbor:"open"`
	Data   []byte            `cbor:"data,omitempty"`
	Tags   []string          `cbor:"tags"`
	Labels map[string]string `cbor:"labels,omitempty"`
	Last   *Position         `cbor:"last,omitempty"`
	Inner  struct {
		Text  string `cbor:"text"`
		Index int    `cbor:"index"`
	} `cbor:"inner"`
}

func randomRecord(rnd *rand.Rand) *record {
	text := func() string { return string([]byte{byte(rnd.Uint32()), 'x', byte(rnd.Uint32())}[:rnd.IntN(4)]) }
	r := &record{
		Meta:  Meta{ID: text(), CreatedAt: Time(rnd.Int64()), Index: rnd.Uint64() >> rnd.IntN(64)},
		Name:  text(),
		Size:  int64(rnd.Uint64()) >> rnd.IntN(64),
		Small: int8(rnd.Uint32()),
		Count: rnd.Uint32() >> rnd.IntN(32),
		Open:  rnd.IntN(2) == 0,
	}

	r.Inner.Text, r.Inner.Index = text(), -rnd.IntN(1000)
	if rnd.IntN(2) == 0 {
		r.Data = []byte(text())
		r.Tags = []string{text(), text()}
		r.Labels = map[string]string{text(): text()}
		r.Last = &Position{text(), text()}
	}

	return r
}

// readFast reads a record without falling back to the codec for all of it; nil when that
// is not possible.
func readFast(data []byte) *record {
	reader := newRowReader(reflect.TypeFor[record](), newInterner())
	row := new(record)
	rest, ok := reader.readStruct(data, reflect.ValueOf(row).Elem(), reader.fields)
	if !ok || len(rest) > 0 {
		return nil
	}

	return row
}

// The fast reader gives the same rows as the codec, also for damaged bytes that both
// accept.
func TestRowReaderAgreesWithTheCodec(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 11))
	accepted := 0
	for range 300 {
		data, want := MustEncode(randomRecord(rnd)), new(record)
		if err := DecodeStrict(data, want); err != nil {
			t.Fatal(err)
		}
		if got := readFast(data); !reflect.DeepEqual(got, want) {
			t.Fatalf("read as\n%+v, want\n%+v", got, want)
		}
		if !slices.Equal(MustEncode(want), data) {
			t.Fatal("a row that was read has another encoding")
		}

		for range 200 {
			damaged := slices.Clone(data)
			damaged[rnd.IntN(len(damaged))] = byte(rnd.Uint32())
			damaged = damaged[:len(damaged)-rnd.IntN(2)]
			got, want := readFast(damaged), new(record)
			if got == nil {
				continue
			}

			accepted++
			err := DecodeStrict(damaged, want)
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("damaged row % x was read as\n%+v, want\n%+v, %v", damaged, got, want, err)
			}
		}
	}

	if accepted == 0 {
		t.Error("no damaged row could be read: the test compares nothing")
	}
}
