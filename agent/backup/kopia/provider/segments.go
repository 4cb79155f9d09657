package provider

import (
	"bytes"
	"container/list"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
)

const segmentSize = 1 << 20

// segmentCache reads packs in aligned segments and caches the last ones. A restore of small files
// makes thousands of reads of a few kilobytes, most of them next to each other. Fetching each
// on its own costs the storage eight times as much work. Packs never change, so cached segments
// are always valid.
type segmentCache struct {
	client   *volume.Router
	capacity int // maximum number of cached segments

	mu     sync.Mutex
	lru    *list.List // of *segment, most recently used first
	byID   map[segmentID]*list.Element
	unused [][]byte // memory of former segments, for the next ones
}

type segmentID struct {
	blob  string
	index int64
}

// segment is a part of a pack. Its data is valid after done was closed, until the caller of claim
// releases it.
type segment struct {
	id   segmentID
	done chan struct{}
	data []byte
	err  error

	// Protected by the lock of the cache.
	users  int
	cached bool
}

func newSegmentCache(c *volume.Router, capacity int) *segmentCache {
	return &segmentCache{
		client:   c,
		capacity: capacity,
		lru:      list.New(),
		byID:     map[segmentID]*list.Element{},
	}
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
	for s.lru.Len() > 0 {
		s.drop(s.lru.Back())
	}
}

// get writes a range of a pack to w.
func (s *segmentCache) get(ctx context.Context, name string, offset, length int64, w blob.Sink) error {
	if offset < 0 {
		return fmt.Errorf("read pack %s: %w: offset %d", name, blob.ErrRange, offset)
	}

	w.Reset()
	for length > 0 {
		n, err := s.copy(ctx, segmentID{name, offset / segmentSize}, offset%segmentSize, length, w)
		if err != nil {
			return err
		}

		offset += n
		length -= n
	}

	return nil
}

// copy writes the part of a segment that begins at the offset from to w, at most length bytes, and
// returns the number of bytes.
func (s *segmentCache) copy(ctx context.Context, id segmentID, from, length int64, w io.Writer) (int64, error) {
	seg, err := s.segment(ctx, id)
	if err != nil {
		return 0, err
	}
	defer s.release(seg)

	if from >= int64(len(seg.data)) {
		return 0, fmt.Errorf("read pack %s: %w: it ends before %d", id.blob, blob.ErrRange, id.index*segmentSize+from)
	}

	n, err := w.Write(seg.data[from:min(from+length, int64(len(seg.data)))])
	return int64(n), err
}

// segment returns a segment, which the caller must release. If several callers need the same one,
// only one of them fetches it.
func (s *segmentCache) segment(ctx context.Context, id segmentID) (*segment, error) {
	for {
		seg, mustFetch := s.claim(id)
		if mustFetch {
			s.fetch(ctx, seg)
		}

		select {
		case <-seg.done:
		case <-ctx.Done():
			s.release(seg)
			return nil, context.Cause(ctx)
		}

		if seg.err == nil {
			return seg, nil
		}

		s.release(seg)
		if mustFetch {
			return nil, seg.err
		}
		// The other caller may have failed because its context ended, so try again.
	}
}

// claim returns the segment and whether the caller has to fetch it.
func (s *segmentCache) claim(id segmentID) (seg *segment, mustFetch bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if e, ok := s.byID[id]; ok {
		s.lru.MoveToFront(e)
		seg = e.Value.(*segment)
		seg.users++
		return seg, false
	}

	seg = &segment{
		id:     id,
		done:   make(chan struct{}),
		users:  1,
		cached: true,
	}

	s.byID[id] = s.lru.PushFront(seg)
	for s.lru.Len() > s.capacity {
		s.drop(s.lru.Back())
	}

	if n := len(s.unused); n > 0 {
		seg.data, s.unused = s.unused[n-1], s.unused[:n-1]
	}

	return seg, true
}

// drop removes a segment from the cache. The caller holds the lock.
func (s *segmentCache) drop(e *list.Element) {
	seg := e.Value.(*segment)
	s.lru.Remove(e)
	delete(s.byID, seg.id)
	seg.cached = false
	s.reuse(seg)
}

// release ends the use of a segment by one caller.
func (s *segmentCache) release(seg *segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seg.users--
	s.reuse(seg)
}

// reuse keeps the memory of a segment for others once nobody can read it any more. The caller
// holds the lock.
func (s *segmentCache) reuse(seg *segment) {
	if seg.users == 0 && !seg.cached && seg.data != nil {
		s.unused = append(s.unused, seg.data[:0])
		seg.data = nil
	}
}

func (s *segmentCache) fetch(ctx context.Context, seg *segment) {
	defer close(seg.done)

	buf := &sinkBuffer{*bytes.NewBuffer(seg.data)}
	buf.Grow(segmentSize + bytes.MinRead) // otherwise the buffer would grow once more to detect EOF
	_, seg.err = s.client.GetUpTo(ctx, seg.id.blob, seg.id.index*segmentSize, segmentSize, buf)
	seg.data = buf.Bytes()
	if seg.err == nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	e, ok := s.byID[seg.id]
	if ok && e.Value.(*segment) == seg {
		s.drop(e)
	}
}

// sinkBuffer is a buffer that implements the client's Sink.
type sinkBuffer struct{ bytes.Buffer }

var (
	_ blob.Sink = (*sinkBuffer)(nil)
	_ io.Writer = (*sinkBuffer)(nil)
)
