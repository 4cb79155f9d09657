package blob_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/blob"
)

func TestSharingFollowsTheSpeed(t *testing.T) {
	for slower, want := range map[time.Duration][2]int{1: {195, 205}, 3: {80, 115}, 100: {1, 8}} {
		synctest.Test(t, func(t *testing.T) {
			var sharing blob.Sharing
			var toSecond atomic.Int64
			connections := []chan struct{}{make(chan struct{}, 1), make(chan struct{}, 1)}

			var transfers errgroup.Group
			transfers.SetLimit(8)
			for range 400 {
				transfers.Go(func() error {
					i, end := sharing.Begin([]string{"first", "second"}, 2<<20)
					defer end(true)

					toSecond.Add(int64(i))
					connections[i] <- struct{}{}
					time.Sleep([]time.Duration{1, slower}[i] * 40 * time.Millisecond)
					<-connections[i]
					return nil
				})
			}

			err, got := transfers.Wait(), int(toSecond.Load())
			if err != nil || got < want[0] || got > want[1] {
				t.Errorf("a storage that takes %d times as long got %d of 400 transfers, want %v", slower, got, want)
			}
		})
	}
}
