package clock

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// gridOf returns the witnesses of the first node, and a state with the managers. Each node is
// written as name:machine:hours ahead. Names of managers begin with m.
func gridOf(t *testing.T, nodes string) (*Witnesses, *fsm.View) {
	v := &fsm.View{At: table.At(time.Now()), Tables: fsm.NewTables()}
	var w *Witnesses
	for node := range strings.FieldsSeq(nodes) {
		var name, machine string
		var hours time.Duration
		if _, err := fmt.Sscan(strings.ReplaceAll(node, ":", " "), &name, &machine, &hours); err != nil {
			t.Fatal(err)
		}

		now := func() time.Time { return time.Now().Add(hours * time.Hour) }
		if w == nil {
			w = NewWitnesses(name, machine, now)
		}
		if name[0] == 'm' {
			v.Nodes.Set(&fsm.Node{ID: name, Roles: []string{fsm.RoleManager}})
		}

		w.Record(Reading{name, table.At(now()), machine}, true)
	}

	return w, v
}

func TestVerdict(t *testing.T) {
	for _, c := range []struct {
		nodes, wrong string
		witnessed    bool
	}{
		{"m1:a:0", "", false},
		{"m1:a:0 m2:a:0 m3:a:0 s1:a:0", "", false},
		{"m1:a:0 s1:b:0", "", true},
		{"m1:a:2 m2:b:0 m3:c:0", "m1", true},
		{"m1:a:0 m2:a:2 m3:a:0", "m2", false},
		{"m1:a:2 m2:b:0", "m1", false},
		{"m1:a:0 s1:b:-2", "s1", false},
		{"m1:a:2 s1:a:2 s2:a:2 s3:b:0 s4:c:0", "m1 s1 s2", true},
		{"m1:a:2 s1:b:2 s2:c:0 s3:d:0", "m1 s1", false},
		{"m1:a:0 m2:b:0 m3:c:0 s1:d:2 s2:e:2 s3:f:2 s4:g:2", "s1 s2 s3 s4", true},
	} {
		w, v := gridOf(t, c.nodes)
		got := w.Verdict(v)
		wrong := strings.Join(slices.Sorted(maps.Keys(got.Wrong)), " ")
		if wrong != c.wrong || got.Witnessed != c.witnessed {
			t.Errorf("%s: %+v, want %q and %v", c.nodes, got, c.wrong, c.witnessed)
		}
	}
}

func TestReadingsAreSharedOnceAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, v := gridOf(t, "m1:a:0 s1:b:2")
		w.News()
		w.Record(Reading{"s1", table.At(time.Now().Add(2 * time.Hour)), "b"}, true)
		news := w.News()
		if len(news) != 1 || len(w.Verdict(v).Wrong) != 1 {
			t.Errorf("news %v, verdict %+v", news, w.Verdict(v))
		}

		time.Sleep(keepReadingsFor + time.Second)
		if got := w.Verdict(v); len(got.Wrong) != 0 {
			t.Errorf("a silent node still counts: %+v", got)
		}
	})
}

func TestParseRefusesBadReadings(t *testing.T) {
	for _, text := range []string{"", "12", "x/a", "-1/a", "1/" + strings.Repeat("a", 33)} {
		if r, ok := Parse("n", text); ok {
			t.Errorf("%q is read as %+v", text, r)
		}
	}
}

func TestSuspensionBetweenReadingAndVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, v := gridOf(t, "m1:a:0 s1:b:2")
		time.Sleep(time.Hour)

		got := w.judge(v)
		if got.Witnessed || len(got.Wrong) > 0 {
			t.Errorf("got %+v, want neither witnesses nor wrong clocks", got)
		}
	})
}
