package provider

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"strings"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
)

const segmentSize = 1 << 20

// segmentCache reads packs in aligned segments and caches the last ones. It serves the reads that can't be
// announced, such as those of directories: thousands of a few kilobytes, most of them next to each other.
// Packs never change, so cached segments are always valid.
type segmentCache struct {
	client *volume.Router

	mu       sync.Mutex
	segments *simplelru.LRU[segmentID, *segment]
	free     int // bytes
}

type segmentID struct {
	blob  string
	index int64
}

// segment is a part of a pack.
type segment struct {
	done chan struct{}
	data []byte // valid after done was closed; nil after a failure
}

var segmentBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func newSegmentCache(c *volume.Router, mib int) (s *segmentCache, err error) {
	s = &segmentCache{client: c, free: mib << 20}
	s.segments, err = simplelru.NewLRU(math.MaxInt, func(_ segmentID, seg *segment) { s.free += len(seg.data) })
	return s, err
}

// shouldCache reports whether a read should use the cache: it must be of a pack with data or
// directories and no larger than a segment.
func (s *segmentCache) shouldCache(name string, length int64) bool {
	return (strings.HasPrefix(name, "p") || strings.HasPrefix(name, "q")) && length > 0 && length <= segmentSize
}

// clear empties the cache, so that the next reads return what the storage has now.
func (s *segmentCache) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.segments.Purge()
}

// get writes a range of a pack to w.
func (s *segmentCache) get(ctx context.Context, name string, offset, length int64, w blob.Sink) error {
	if offset < 0 {
		return fmt.Errorf("read pack %s: %w: offset %d", name, blob.ErrRange, offset)
	}

	w.Reset()
	for end := offset + length; offset < end; {
		data, err := s.segment(ctx, segmentID{name, offset / segmentSize})
		if err != nil {
			return err
		}

		from := offset % segmentSize
		if from >= int64(len(data)) {
			return fmt.Errorf("read pack %s: %w: it ends before %d", name, blob.ErrRange, offset)
		}

		n, err := w.Write(data[from:min(from+end-offset, int64(len(data)))])
		if err != nil {
			return err
		}
		offset += int64(n)
	}

	return nil
}

// segment returns the data of a segment. If several callers need the same one, only one of them fetches it.
func (s *segmentCache) segment(ctx context.Context, id segmentID) ([]byte, error) {
	for {
		seg, mustFetch := s.claim(id)
		if mustFetch {
			return s.fetch(ctx, id, seg)
		}

		select {
		case <-seg.done:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		if seg.data != nil { // the other caller may have failed because its context ended
			return seg.data, nil
		}
	}
}

func (s *segmentCache) claim(id segmentID) (seg *segment, mustFetch bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	seg, ok := s.segments.Get(id)
	if !ok {
		seg = &segment{done: make(chan struct{})}
		s.segments.Add(id, seg)
	}
	return seg, !ok
}

func (s *segmentCache) fetch(ctx context.Context, id segmentID, seg *segment) (data []byte, err error) {
	defer func() { s.store(id, seg, data) }()

	buffer := segmentBuffers.Get().(*bytes.Buffer)
	defer segmentBuffers.Put(buffer)

	if _, err := s.client.GetUpTo(ctx, id.blob, id.index*segmentSize, segmentSize, buffer); err != nil {
		return nil, err
	}
	return bytes.Clone(buffer.Bytes()), nil
}

func (s *segmentCache) store(id segmentID, seg *segment, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()

	seg.data = data
	close(seg.done)
	if cached, _ := s.segments.Peek(id); cached != seg {
		return
	}
	if data == nil {
		s.segments.Remove(id)
	}

	for s.free -= len(data); s.free < 0; {
		s.segments.RemoveOldest()
	}
}
