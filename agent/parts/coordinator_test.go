package parts_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/parts"
	"bcm/fsm"
	"bcm/fsm/command"
)

// messenger stands in for the managers. It accepts all reports, and its order changes only between calls.
type messenger struct {
	agent.Messenger

	order fsm.Order
	added []*command.AddParts
}

func (l *messenger) Order() (fsm.Order, <-chan struct{}) { return l.order, nil }

func (l *messenger) Report(_ context.Context, cmd fsm.Command) error {
	if add, ok := cmd.(*command.AddParts); ok {
		l.added = append(l.added, add)
	}
	return nil
}

func newCoordinator(t *testing.T) (*parts.Coordinator, *messenger) {
	l := &messenger{order: fsm.Order{
		Division:   &fsm.Coordination{},
		Repository: &fsm.RepositoryAccess{Storages: []fsm.Peer{{ID: "s1"}}},
	}}

	return parts.NewCoordinator(t.Context(), l, l.order, hclog.NewNullLogger()), l
}

func TestManyPartsAreAddedInSeveralReports(t *testing.T) {
	c, l := newCoordinator(t)
	all := make([]fsm.PartWork, fsm.MaxParts)
	for i := range all {
		all[i].Number = i + 1
	}

	if err := c.Add(t.Context(), all); err != nil {
		t.Fatal(err)
	}

	var got []fsm.PartWork
	for _, report := range l.added {
		got = append(got, report.Parts...)
	}

	if len(l.added) < 2 {
		t.Errorf("got %d reports, want several", len(l.added))
	}
	if !slices.EqualFunc(got, all, func(a, b fsm.PartWork) bool { return a.Number == b.Number }) {
		t.Errorf("got %d parts, want all %d in their order", len(got), len(all))
	}
}

func TestInvalidPartsAreRefused(t *testing.T) {
	for name, invalid := range map[string][]fsm.PartWork{
		"without a number":   {{}},
		"too many":           {{Number: fsm.MaxParts + 1}},
		"too large":          {{Number: 2, Spec: make([]byte, fsm.MaxPartData+1)}},
		"twice in one call":  {{Number: 2}, {Number: 2}},
		"twice in two calls": {{Number: 1}},
	} {
		c, l := newCoordinator(t)
		if err := c.Add(t.Context(), []fsm.PartWork{{Number: 1}}); err != nil {
			t.Fatal(err)
		}

		err := c.Add(t.Context(), invalid)
		if err == nil || len(l.added) != 1 {
			t.Errorf("%s: got %v and %d reports, want an error and no second report", name, err, len(l.added))
		}
	}
}

func TestEachResultIsReturnedOnce(t *testing.T) {
	c, l := newCoordinator(t)
	if err := c.Add(t.Context(), []fsm.PartWork{{Number: 1}, {Number: 2}}); err != nil {
		t.Fatal(err)
	}

	l.order.Division.Session = l.added[0].Session
	l.order.Division.Results = []fsm.EndedPart{{Number: 2}, {Number: 1}}
	ended, cancel := context.WithCancel(t.Context())
	cancel() // so that Next doesn't wait

	for _, want := range []int{2, 1} {
		got, err := c.Next(ended)
		if got.Number != want || err != nil {
			t.Errorf("got part %d, %v; want part %d", got.Number, err, want)
		}
	}
	if got, err := c.Next(ended); !errors.Is(err, context.Canceled) {
		t.Errorf("got part %d, %v; want no further result", got.Number, err)
	}

	l.order.Division.Epoch++
	if _, err := c.Next(ended); !errors.Is(err, parts.ErrLost) {
		t.Errorf("after a restore of the state: got %v, want %v", err, parts.ErrLost)
	}
}
