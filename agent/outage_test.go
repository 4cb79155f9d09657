package agent

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/internal/admission"
)

func TestEachNewCauseOfAnOutageIsLogged(t *testing.T) {
	var o outage
	for i, step := range []struct {
		err  error
		want string
	}{
		{io.EOF, "no manager answers"},
		{&admission.BusyError{}, "busy"},
		{&admission.BusyError{}, ""},
		{io.EOF, "no manager answers"},
		{io.EOF, "removed"},
		{io.EOF, ""},
		{errOldOrders, "upgraded"},
		{errOldOrders, ""},
	} {
		got := o.add(step.err)
		if !strings.Contains(got, step.want) || step.want == "" && got != "" {
			t.Errorf("failure %d: got %q, want %q", i+1, got, step.want)
		}
	}
}

func TestOrdersOfOldManagersAreIgnored(t *testing.T) {
	for _, format := range []int{0, fsm.Previous - 1} {
		synctest.Test(t, func(t *testing.T) {
			cluster, role := newFakeCluster(), &fakeRole{}
			cluster.formats = format
			cluster.order(backup("b1", 1))

			_, stop := launch(t, t.TempDir(), cluster, role)
			defer stop()

			advance(time.Hour)
			if role.count() != 0 {
				t.Errorf("the agent carried out an order in format %d", format)
			}

			cluster.set(func() { cluster.formats = fsm.Previous })
			advance(2 * maxRetry)
			if role.count() != 1 {
				t.Errorf("after the upgrade from format %d: got %d runs, want 1", format, role.count())
			}
		})
	}
}
