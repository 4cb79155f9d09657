package provider

import (
	"bytes"
	"container/list"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	wire "bcm/agent/storage/blob"
)

const segmentSize = 1 << 20

// segments reads packs in aligned segments and caches the last ones. A restore of small files
// makes thousands of reads of a few kilobytes, most of them next to each other. Fetching each
// on its own costs the storage eight times as much work. Packs never change, so cached segments
// are always valid.
type segments struct {
	client *wire.Client
	most   int // maximum number of cached segments

	mu     sync.Mutex
	last   *list.List // of *segment, most recently used first
	at     map[segmentID]*list.Element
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

	// Protected by the lock of segments.
	users  int
	cached bool
}

func newSegments(c *wire.Client, most int) *segments {
	return &segments{
		client: c,
		most:   most,
		last:   list.New(),
		at:     map[segmentID]*list.Element{},
	}
}

// want reports whether a read should use segments: it must be of a pack with data or
// directories and no larger than a segment.
func (s *segments) want(name string, length int64) bool {
	return (strings.HasPrefix(name, "p") || strings.HasPrefix(name, "q")) && length > 0 && length <= segmentSize
}

// forget empties the cache, so that the next reads return what the storage has now.
func (s *segments) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.last.Len() > 0 {
		s.drop(s.last.Back())
	}
}

// get writes a range of a pack to w.
func (s *segments) get(ctx context.Context, name string, offset, length int64, w wire.Sink) error {
	if offset < 0 {
		return fmt.Errorf("read pack %s: %w: offset %d", name, wire.ErrRange, offset)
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

// copy writes the part of a segment that begins at from, at most length bytes, and returns its
// size.
func (s *segments) copy(ctx context.Context, id segmentID, from, length int64, w io.Writer) (int64, error) {
	seg, err := s.segment(ctx, id)
	if err != nil {
		return 0, err
	}
	defer s.release(seg)

	if from >= int64(len(seg.data)) {
		return 0, fmt.Errorf("read pack %s: %w: it ends before %d", id.blob, wire.ErrRange, id.index*segmentSize+from)
	}

	n, err := w.Write(seg.data[from:min(from+length, int64(len(seg.data)))])
	return int64(n), err
}

// segment returns a segment, which the caller must release. If several callers need the same one,
// only one of them fetches it.
func (s *segments) segment(ctx context.Context, id segmentID) (*segment, error) {
	for {
		seg, mine := s.claim(id)
		if mine {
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
		if mine {
			return nil, seg.err
		}
		// The other caller may have failed because its context ended, so try again.
	}
}

// claim returns the segment and whether the caller has to fetch it.
func (s *segments) claim(id segmentID) (seg *segment, mine bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if e, ok := s.at[id]; ok {
		s.last.MoveToFront(e)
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

	s.at[id] = s.last.PushFront(seg)
	for s.last.Len() > s.most {
		s.drop(s.last.Back())
	}

	if n := len(s.unused); n > 0 {
		seg.data, s.unused = s.unused[n-1], s.unused[:n-1]
	}

	return seg, true
}

// drop removes a segment from the cache. The caller holds the lock.
func (s *segments) drop(e *list.Element) {
	seg := e.Value.(*segment)
	s.last.Remove(e)
	delete(s.at, seg.id)
	seg.cached = false
	s.reuse(seg)
}

// release ends the use of a segment by one caller.
func (s *segments) release(seg *segment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seg.users--
	s.reuse(seg)
}

// reuse keeps the memory of a segment for others once nobody can read it any more. The caller
// holds the lock.
func (s *segments) reuse(seg *segment) {
	if seg.users == 0 && !seg.cached && seg.data != nil {
		s.unused = append(s.unused, seg.data[:0])
		seg.data = nil
	}
}

func (s *segments) fetch(ctx context.Context, seg *segment) {
	defer close(seg.done)

	buf := &growing{*bytes.NewBuffer(seg.data)}
	buf.Grow(segmentSize + bytes.MinRead) // otherwise it would grow once more to find the end
	_, seg.err = s.client.GetUpTo(ctx, seg.id.blob, seg.id.index*segmentSize, segmentSize, buf)
	seg.data = buf.Bytes()
	if seg.err == nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	e, ok := s.at[seg.id]
	if ok && e.Value.(*segment) == seg {
		s.drop(e)
	}
}

// growing is a buffer that implements the client's Sink.
type growing struct{ bytes.Buffer }

var (
	_ wire.Sink = (*growing)(nil)
	_ io.Writer = (*growing)(nil)
)
