package verify

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/tree"
)

// maxSeenChunks limits the memory of a sample. Beyond it, shared chunks may be read again.
const maxSeenChunks = 2_000_000

// sample chooses the chunks of large files that a verification reads. Choosing whole files would read
// all of a huge one, or nothing. Versions of a file share most chunks, and only the first version reads them.
// It is safe for concurrent use.
type sample struct {
	percent float64
	damaged sync.Map // errors by chunk

	mu        sync.Mutex
	credit    float64 // a chunk is read for each 100, so the percentage is exact; it starts at random
	seen      *objectSet
	seenCount int
	reading   map[chan struct{}]bool // each is closed when a file has read its chunks
}

func newSample(percent float64) *sample {
	return &sample{
		percent: percent,
		credit:  100 * rand.Float64(),
		seen:    newObjectSet(),
		reading: map[chan struct{}]bool{},
	}
}

// choose moves the chunks that a file must read to the front, and returns them. Afterwards the file calls end,
// which waits for the files that may still read its other chunks.
func (s *sample) choose(chunks []object.IndirectObjectEntry) (chosen []object.IndirectObjectEntry, end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()

	isShared := false
	for i, chunk := range chunks {
		if s.seenCount == maxSeenChunks {
			s.seen, s.seenCount = newObjectSet(), 0
		}
		if !s.seen.add(chunk.Object) {
			isShared = true
			continue
		}

		s.seenCount++
		if s.credit += s.percent; s.credit >= 100 {
			s.credit -= 100
			chunks[i], chunks[len(chosen)] = chunks[len(chosen)], chunk
			chosen = chunks[:len(chosen)+1]
		}
	}

	var earlier []chan struct{}
	if isShared {
		earlier = slices.Collect(maps.Keys(s.reading))
	}

	done := make(chan struct{})
	s.reading[done] = true
	return chosen, func() {
		s.mu.Lock()
		delete(s.reading, done)
		s.mu.Unlock()

		close(done)
		for _, other := range earlier {
			<-other
		}
	}
}

// readSample reads the chosen chunks of a large file.
func (v *verification) readSample(ctx context.Context, e *tree.Entry, list object.ID) error {
	defer v.content.Reserve(e.FileSize)()

	chunks, err := v.content.Chunks(ctx, list)
	if err != nil {
		return err
	}

	v.readChosen(ctx, chunks)
	var size int64
	for _, chunk := range chunks {
		if err, ok := v.sample.damaged.Load(chunk.Object); ok {
			return err.(error)
		}
		size += chunk.Length
	}

	return checkSize(e, size)
}

func (v *verification) readChosen(ctx context.Context, chunks []object.IndirectObjectEntry) {
	chosen, end := v.sample.choose(chunks)
	defer end()
	if len(chosen) == 0 {
		return
	}

	v.readFiles.Add(1)
	v.content.Check(ctx, chosen, func(chunk object.IndirectObjectEntry, err error) {
		if err != nil {
			v.sample.damaged.Store(chunk.Object, err)
		} else {
			v.readBytes.Add(chunk.Length)
		}
	})
}
