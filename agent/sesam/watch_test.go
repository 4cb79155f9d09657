package sesam

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// However many objects a server has, each report fits into a log entry, and every object that
// fits is reported.
func TestReportsFitIntoLogEntries(t *testing.T) {
	const maxEntry = 2 << 20 // as in the package cluster
	for what, c := range map[string]struct {
		count, name, comment int
	}{
		"much text":  {400, 10, 20_000},
		"many names": {20_000, 200, 0},
	} {
		t.Run(what, func(t *testing.T) {
			known := map[string]bool{"from before": true}
			w := newWatch(fsm.ServerAccess{ID: "v1"}, Config{Report: func(ctx context.Context, cmd fsm.Command) error {
				e, err := machine.NewEntry(ctx, "node:m1", cmd)
				if err != nil || len(e.Body) > maxEntry {
					t.Fatalf("a report of %d bytes: got %v, want no error and len(e.Body) at most %v",
						len(e.Body), err, maxEntry)
				}
				o := cmd.(*command.ObserveObjects)
				if o.Complete {
					clear(known)
				}

				for i := range o.Objects {
					known[o.Objects[i].Name] = true
				}

				for _, name := range o.Gone {
					delete(known, name)
				}

				return nil
			}})

			found := []fsm.Observed{{Name: "a whole book", Facts: fsm.Facts{Comment: strings.Repeat("x", maxEntry)}}}
			for i := range c.count {
				found = append(found, fsm.Observed{
					Name:  fmt.Sprintf("%0*d", c.name, i),
					Facts: fsm.Facts{Comment: strings.Repeat("x", c.comment)},
				})
			}

			for _, is := range [][]fsm.Observed{found, nil} {
				for _, part := range w.changesOf(fsm.ServerClient, is) {
					if err := w.cfg.Report(t.Context(), part); err != nil {
						t.Fatal(err)
					}
				}

				if want := max(len(is)-1, 0); len(known) != want {
					t.Errorf("%d objects are known, want %d", len(known), want)
				}
			}
		})
	}
}
