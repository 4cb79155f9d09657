package readahead

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/backup/spool"
)

// farPacks are packs with equal content behind connections of 50 MiB/s and 40 ms. Pack n is on connection n
// modulo their number.
type farPacks struct {
	connections     []chan struct{}
	bytes, requests atomic.Int64
	failing         bool
}

const (
	packSize = 20 << 20
	rate     = 50 << 20
)

var content = sync.OnceValue(func() []byte {
	data := make([]byte, packSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return data
})

func (f *farPacks) fetch(_ context.Context, r Range, to *spool.Buffer) (string, error) {
	f.bytes.Add(r.Length)
	if n := f.requests.Add(1); f.failing {
		time.Sleep(time.Duration(n%7) * time.Millisecond)
		if n%5 == 0 {
			return "", io.ErrClosedPipe
		}
	}

	time.Sleep(40 * time.Millisecond)
	number, _ := strconv.Atoi(r.Pack)
	connection := f.connections[number%len(f.connections)]
	connection <- struct{}{}
	time.Sleep(time.Duration(r.Length) * time.Second / rate)
	<-connection

	_, err := to.Write(content()[r.Offset:r.end()])
	return fmt.Sprint("volume-", number%len(f.connections)), err
}

func newFarQueue(t *testing.T, connections int) (*Queue, *farPacks) {
	t.Helper()
	f := &farPacks{}
	for range connections {
		f.connections = append(f.connections, make(chan struct{}, 1))
	}

	q := NewQueue(t.Context(), Source{f.fetch, connections, t.TempDir()}, ToTheEnd)
	t.Cleanup(func() {
		q.Close()
		time.Sleep(time.Minute)
		if spool.FreeMemory() != spool.Memory || busyQueues.Load() != 0 {
			t.Errorf("%d bytes and %d queues are left, want none", spool.Memory-spool.FreeMemory(), busyQueues.Load())
		}
	})
	return q, f
}

func read(t *testing.T, p *Piece) error {
	t.Helper()
	data := make([]byte, p.Length)
	err := p.Read(t.Context(), data)
	if err == nil && !bytes.Equal(data, content()[p.Offset:p.end()]) {
		t.Errorf("%v has other bytes than its pack", p.Range)
	}
	if over := -spool.FreeMemory(); over > spool.Memory/2 {
		t.Errorf("the spool is %d bytes over its limit", over)
	}

	return err
}

func TestConnectionsStayFull(t *testing.T) {
	for name, c := range map[string]struct {
		connections int
		size        int64
		holes       float64
		atLeast     float64 // share of the connections
	}{
		"an image":              {1, 256 << 10, 0.02, 0.9},
		"large chunks":          {1, 5 << 20, 0, 0.9},
		"small files with gaps": {1, 16 << 10, 0.25, 0.75},
		"four stripes":          {4, 256 << 10, 0, 0.9},
	} {
		t.Run(name, func(t *testing.T) {
			if c.connections > 1 && !spool.HasRoom(t.TempDir()) {
				t.Skip("SKIPPED: the disk is too full for a spool")
			}

			synctest.Test(t, func(t *testing.T) {
				q, packs := newFarQueue(t, c.connections)
				r := rand.New(rand.NewPCG(1, 1))

				var pieces []*Piece
				for at := int64(0); at < int64(c.connections)*10*packSize; at += c.size {
					if r.Float64() >= c.holes {
						pieces = append(pieces, q.Add(Range{fmt.Sprint(at / packSize), at % packSize, c.size}))
					}
				}

				began, wanted := time.Now(), float64(int64(len(pieces))*c.size)
				for _, p := range pieces {
					if err := read(t, p); err != nil {
						t.Fatal(err)
					}
				}

				share := wanted / time.Since(began).Seconds() / rate / float64(c.connections)
				fetched := float64(packs.bytes.Load()) / wanted
				if share < c.atLeast || fetched > 1.2 {
					t.Errorf("got %.2f of the links, %.2f of the bytes; want %v and 1.2", share, fetched, c.atLeast)
				}
			})
		})
	}
}

func TestSkippedPiecesCostLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, packs := newFarQueue(t, 1)
		var pieces []*Piece
		for i := range int64(2000) {
			pieces = append(pieces, q.Add(Range{"0", i * 10_000, 10_000}))
		}
		for i, p := range pieces {
			if i%100 == 0 {
				_ = read(t, p)
			}
			p.Skip()
		}

		if got := packs.bytes.Load(); got != 20*10_000 {
			t.Errorf("fetched %d bytes, want only those of the 20 pieces", got)
		}
	})
}

// Readers overtake each other, skip pieces, meet failures, and stop early.
func TestRandomReaders(t *testing.T) {
	for seed := range uint64(30) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			q, packs := newFarQueue(t, 1+r.IntN(3))
			packs.failing = true

			var shares [5][]*Piece // nobody takes the last
			for range 300 {
				size, i := 1+r.Int64N(1<<r.IntN(21)), r.IntN(len(shares))
				shares[i] = append(shares[i], q.Add(Range{fmt.Sprint(r.IntN(3)), r.Int64N(4 << 20), size}))
			}

			var readers sync.WaitGroup
			for _, pieces := range shares[:4] {
				readers.Go(func() {
					for _, p := range pieces {
						if p.Offset%4 == 0 {
							p.Skip()
						} else if err := read(t, p); !errors.Is(cmp.Or(err, io.ErrClosedPipe), io.ErrClosedPipe) {
							t.Errorf("seed %d: got %v, want only the errors of the source", seed, err)
						}
					}
				})
			}
			readers.Wait()
		})
	}
}
