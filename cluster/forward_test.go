package cluster

import (
	"context"
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

func TestForwardedEntriesAreAnsweredSeparately(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	entry := func(name string) fsm.Entry {
		e, err := machine.NewEntry(t.Context(), "system:test", &command.PutSetting{
			Name:  name,
			Value: []byte("v"),
		})
		if err != nil {
			t.Fatal(err)
		}

		return e
	}

	newer, poison := entry("x"), entry("x")
	newer.Kind = "setting.newer"
	poison.Body = []byte{0xa1, 0x64, 'n', 'a', 'm', 'e', 0x07} // {"name": 7}
	want := []fsm.Code{"", fsm.Invalid, "", fsm.Invalid, ""}

	var batch []*proposal
	for _, e := range []fsm.Entry{entry("a"), newer, entry("b"), poison, entry("c")} {
		batch = append(batch, newProposal(e))
	}

	n.forwardTo(t.Context(), n.cfg.ID, batch)
	for i, p := range batch {
		result, err := n.forwards.Wait(t.Context(), p)
		if fsm.CodeOf(err) != want[i] || (result.Index > 0) != (want[i] == "") {
			t.Errorf("entry %d: got %+v, %v; want code %q", i, result, err, want[i])
		}
	}

	for _, name := range []string{"a", "b", "c"} {
		if string(n.state.Now().Setting(name)) != "v" {
			t.Errorf("%s was not written", name)
		}
	}
}

// A full batch fits into one call.
func TestForwardedEntriesFit(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	var batch []*proposal
	size := 0
	for i := 0; size < maxBatchBytes+maxEntryBytes-4096; i++ { // the maximum size of a batch
		e, err := machine.NewEntry(context.Background(), "system:test", &command.PutSetting{
			Name:  fmt.Sprint("k", i),
			Value: make([]byte, 60<<10),
		})
		if err != nil {
			t.Fatal(err)
		}

		p := newProposal(e)
		batch, size = append(batch, p), size+p.Size()
	}

	n.forwardTo(t.Context(), n.cfg.ID, batch)
	for i, p := range batch {
		if _, err := n.forwards.Wait(t.Context(), p); err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
	}
}
