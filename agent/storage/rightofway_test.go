package storage_test

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage"
)

func TestMovesGiveWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var way storage.RightOfWay
		transfer := func(isMove bool) (reads int) {
			r, buffer := way.Reader(t.Context(), rand.NewChaCha8([32]byte{}), isMove), make([]byte, 1000)
			for end := time.Now().Add(time.Minute); time.Now().Before(end); reads++ {
				_, _ = r.Read(buffer)
				time.Sleep(10 * time.Millisecond)
			}
			return reads
		}

		moved := make(chan int)
		go func() { moved <- transfer(true) }()
		backup, move := transfer(false), <-moved
		if backup != 6000 || move < 60 || move > 300 {
			t.Errorf("a backup made %d reads and a move %d, want 6000 and 1 to 5 %% of that", backup, move)
		}
		if alone := transfer(true); alone < 5800 {
			t.Errorf("a move alone made %d reads, want nearly 6000", alone)
		}
	})
}
