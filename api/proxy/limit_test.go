package proxy

import (
	"fmt"
	"testing"

	"bcm/fsm"
)

func TestLimit(t *testing.T) {
	l := newConcurrencyLimit()
	var leave []func()
	enter := func(client string) error {
		out, err := l.acquire("v1", client)
		if err == nil {
			leave = append(leave, out)
		}
		return err
	}

	for range maxPerClient {
		if err := enter("ada"); err != nil {
			t.Fatal(err)
		}
	}

	if fsm.CodeOf(enter("ada")) != fsm.Exhausted || enter("bob") != nil {
		t.Error("one client has no limit, or uses up the limit of others")
	}

	for i := range maxPerServer {
		_ = enter(fmt.Sprint(i))
	}

	if fsm.CodeOf(enter("eve")) != fsm.Exhausted {
		t.Error("a server has no limit")
	}

	for _, out := range leave {
		out()
	}

	if len(l.inFlight) != 0 {
		t.Errorf("left behind: got %v, want none", l.inFlight)
	}
}
