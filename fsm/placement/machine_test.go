package placement_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/placement"
)

func TestSameMachine(t *testing.T) {
	node := func(address, host, id, hardware string) *fsm.Node {
		n := &fsm.Node{Addresses: fsm.Addresses{Storage: address}}
		n.Machine = fsm.Machine{Host: host, ID: id, Hardware: hardware}
		return n
	}

	storage, bucket := node("a:1", "one", "id", "board"), node("a:2", "one", "id", "board")
	bucket.Bucket.StoreID = "store"

	unprivileged, elsewhere := node("b:1", "box", "", ""), node("b:1", "box", "", "")
	storage.Machine.Boot, unprivileged.Machine.Boot = "boot", "boot"
	elsewhere.Machine.Boot = "other"

	for name, c := range map[string]struct {
		other *fsm.Node
		want  bool
	}{
		"a second address":              {node("b:1", "one", "id", ""), true},
		"an older agent":                {node("a:2", "", "", ""), true},
		"a container":                   {node("b:1", "box", "", "board"), true},
		"a container without root":      {unprivileged, true},
		"a container elsewhere":         {elsewhere, false},
		"an older agent elsewhere":      {node("b:1", "", "", ""), false},
		"a renamed clone":               {node("b:1", "two", "id", ""), false},
		"a clone behind one router":     {node("a:2", "one", "id", "other"), false},
		"a board with a maker's number": {node("b:1", "two", "other", "board"), false},
		"a bucket":                      {bucket, false},
	} {
		if placement.SameMachine(storage, c.other) != c.want || placement.SameMachine(c.other, storage) != c.want {
			t.Errorf("%s: want %v in both directions", name, c.want)
		}
	}
}
