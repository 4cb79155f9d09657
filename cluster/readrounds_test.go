package cluster

import (
	"context"
	"sync/atomic"
	"testing"
)

// Concurrent reads share one call, but never one that was sent before.
func TestReadsShareOneCall(t *testing.T) {
	var asked atomic.Int64
	begin, answer := make(chan struct{}), make(chan struct{})
	r := newReadRounds(func(context.Context) (uint64, error) {
		n := asked.Add(1)
		begin <- struct{}{}
		<-answer
		return uint64(n), nil
	})

	got := make(chan uint64, 100)
	read := func() {
		index, err := r.Get(context.Background())
		if err != nil {
			t.Error(err)
		}
		got <- index
	}

	go read()
	<-begin // the first call is in progress: it is too late to join it

	for range 50 {
		mine := r.joinNextRound()
		go func() {
			<-mine.done
			got <- mine.index
		}()
	}

	answer <- struct{}{}
	if first := <-got; first != 1 {
		t.Errorf("the first reader got the answer of call %d", first)
	}

	<-begin
	answer <- struct{}{}

	for range 50 {
		if index := <-got; index != 2 {
			t.Errorf("a later reader got the answer of call %d", index)
		}
	}

	if asked.Load() != 2 {
		t.Errorf("%d calls", asked.Load())
	}
}
