package table

import (
	"fmt"
	"reflect"
	"testing"
)

// versionedReport is like a command that has newer fields at several depths.
type versionedReport struct {
	Old  string        `cbor:"old"`
	New  int           `cbor:"new,omitempty" since:"2"`
	Deep []deepReport  `cbor:"deep"`
	One  *deepReport   `cbor:"one"`
	Late *lateReport   `cbor:"late,omitempty" since:"3"`
	Kept []string      `cbor:"kept"`
	Last [1]deepReport `cbor:"last"`
}

type deepReport struct {
	Old bool     `cbor:"old"`
	New []string `cbor:"new,omitempty" since:"2"`
}

type lateReport struct {
	ID string `cbor:"id"`
}

func TestFieldsOfNewerVersions(t *testing.T) {
	types := Versions{}
	types.Add(reflect.TypeFor[*versionedReport]())
	full := func() *versionedReport {
		return &versionedReport{
			Old:  "a",
			New:  1,
			Deep: []deepReport{{true, nil}, {true, []string{"x"}}},
			One:  &deepReport{New: []string{"y"}},
			Late: &lateReport{ID: "n"},
			Kept: []string{"k"},
			Last: [1]deepReport{{true, []string{"z"}}},
		}
	}

	for active, want := range map[int]string{
		1: "a 0 [] [] [] false",
		2: "a 1 [x] [y] [z] false",
		3: "a 1 [x] [y] [z] true",
	} {
		r := full()
		types.ClearNewer(r, active)
		got := fmt.Sprint(r.Old, " ", r.New, " ", r.Deep[1].New, " ", r.One.New, " ", r.Last[0].New, " ", r.Late != nil)
		if got != want {
			t.Errorf("version %d: %s, not %s", active, got, want)
		}

		newest := types.Newest(r)
		if active > 1 && newest != min(active, 3) {
			t.Errorf("version %d: the newest field has version %d, want %d", active, newest, min(active, 3))
		}
	}
}
