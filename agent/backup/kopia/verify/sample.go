package verify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"

	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
)

// sample chooses the chunks of large files that a verification reads. Choosing whole files would read
// all of a huge one, or nothing. It is safe for concurrent use.
type sample struct {
	percent float64

	mu     sync.Mutex
	credit float64 // a chunk is read for each 100, so the percentage is exact; it starts at random
	seen   *objectSet
	chosen map[object.ID]func() error
}

func newSample(percent float64) *sample {
	return &sample{
		percent: percent,
		credit:  100 * rand.Float64(),
		seen:    newObjectSet(),
		chosen:  map[object.ID]func() error{},
	}
}

// choose returns nil unless a chunk is to be read. Versions of a file share most chunks, so all calls
// for a chunk get the same function, which calls read once.
func (s *sample) choose(chunk object.ID, read func() error) func() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.seen.add(chunk) {
		if s.credit += s.percent; s.credit >= 100 {
			s.credit -= 100
			s.chosen[chunk] = sync.OnceValue(read)
		}
	}

	return s.chosen[chunk]
}

// readSample reads the chosen chunks of a large file.
func (v *verification) readSample(ctx context.Context, e *tree.Entry, list object.ID) error {
	chunks, err := v.content.Chunks(ctx, list)
	if err != nil {
		return err
	}

	defer v.content.Reserve(e.FileSize)()
	count := sync.OnceFunc(func() { v.readFiles.Add(1) })
	for _, chunk := range chunks {
		read := v.sample.choose(chunk.Object, func() error {
			count()
			return v.readObject(ctx, chunk.Object, chunk.Length)
		})

		if read != nil {
			if err := read(); err != nil {
				return err
			}
		}
	}

	return nil
}

// readObject reads a whole object; kopia verifies the checksums. size is negative if it is unknown.
func (v *verification) readObject(ctx context.Context, id object.ID, size int64) error {
	r, err := v.content.Open(ctx, id)
	if err != nil {
		return err
	}

	n, err := io.Copy(io.Discard, r)
	v.readBytes.Add(n)
	if err == nil && size >= 0 && n != size {
		err = fmt.Errorf("%w: %d bytes of %d", backup.ErrCorrupt, n, size)
	}

	return errors.Join(err, r.Close())
}
