package storage

import (
	"context"
	"io"
	"sync"
	"time"

	"bcm/internal/backoff"
)

const (
	quietTime = time.Second     // without other transfers, after which moves run at full speed
	maxYield  = 5 * time.Second // for one read, so that neither side takes a move for stalled
	moveShare = 25              // for so many other bytes, moves may transfer one
	maxCredit = 1 << 20
)

// RightOfWay lets the moves of a storage give way to its other transfers. They keep a small share, so that they
// also end on a storage that is never idle. The zero value is ready, and nil slows nothing down.
type RightOfWay struct {
	mu        sync.Mutex
	busyUntil time.Time
	credit    int // bytes that moves may transfer
}

// Reader returns a reader for a move, or for a transfer that goes before moves.
func (w *RightOfWay) Reader(ctx context.Context, r io.Reader, isMove bool) io.Reader {
	if w == nil {
		return r
	}

	return readerFunc(func(p []byte) (int, error) {
		for began := time.Now(); isMove && w.mustYield() && time.Since(began) < maxYield; {
			if err := backoff.Sleep(ctx, quietTime/20); err != nil {
				return 0, err
			}
		}

		n, err := r.Read(p)
		w.count(n, isMove)
		return n, err
	})
}

func (w *RightOfWay) mustYield() bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	return w.credit <= 0 && time.Now().Before(w.busyUntil)
}

func (w *RightOfWay) count(n int, isMove bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if isMove {
		w.credit = max(w.credit-n, -maxCredit)
	} else {
		w.credit, w.busyUntil = min(w.credit+n/moveShare, maxCredit), time.Now().Add(quietTime)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
