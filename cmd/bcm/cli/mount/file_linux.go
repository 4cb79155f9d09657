package mount

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"bcm/api/client"
)

const (
	rangeGrowth  = 16              // a range is so many times as long as what was read in order before it
	firstRange   = 1 << 20         // at the start of a file
	maxSkip      = 1 << 20         // bytes that are read in vain to go on with a range
	maxStreams   = 8               // of an open file; a virtual machine reads at several places
	idleTimeout  = 3 * time.Second // frees what the manager has read ahead
	stallTimeout = 45 * time.Second
)

// openFile reads a random place with one small request, and a run of reads with ever longer ones.
type openFile struct {
	file *node

	mu   sync.Mutex
	idle []*stream // the one that was used last is last
}

var _ interface {
	fs.FileReader
	fs.FileReleaser
} = (*openFile)(nil)

func (n *node) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return &openFile{file: n}, fuse.FOPEN_KEEP_CACHE, 0
}

// Read never returns a part of the data: the kernel would take it for the end of the file.
func (f *openFile) Read(caller context.Context, dest []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	dest = dest[:max(min(int64(len(dest)), int64(f.file.attr.Size)-offset), 0)]
	s := f.take(offset)
	defer f.put(s)

	done := 0
	errno := f.file.session.retry(caller, f.file.label(), func(ctx context.Context) (err error) {
		for n := 0; done < len(dest) && err == nil; done += n {
			n, err = s.readAt(ctx, dest[done:], offset+int64(done))
		}
		return err
	})
	if errno != 0 {
		return nil, errno
	}

	return fuse.ReadResultData(dest), 0
}

// take returns the stream that leads to an offset, or a new one.
func (f *openFile) take(offset int64) *stream {
	f.mu.Lock()
	defer f.mu.Unlock()

	for i, s := range f.idle {
		if offset >= s.position && offset <= min(s.position+maxSkip, s.end) {
			f.idle = slices.Delete(f.idle, i, i+1)
			return s
		}
	}

	return &stream{file: f.file, start: offset}
}

func (f *openFile) put(s *stream) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.idle = append(f.idle, s); len(f.idle) > maxStreams {
		f.idle[0].close()
		f.idle = f.idle[1:]
	}
}

func (f *openFile) Release(context.Context) syscall.Errno {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, s := range f.idle {
		s.close()
	}
	return 0
}

// stream is a run of reads in order.
type stream struct {
	file  *node
	start int64

	// The present range:
	position, end int64
	body          io.ReadCloser // nil between two ranges
	cancel        func()
	timer         *time.Timer // calls cancel
}

// readAt reads up to the end of the range. offset must not lie before the position.
func (s *stream) readAt(read context.Context, p []byte, offset int64) (n int, err error) {
	if s.body == nil || offset >= s.end || !s.timer.Reset(stallTimeout) {
		s.close()
		if err := s.request(read, offset, int64(len(p))); err != nil {
			return 0, err
		}
	}

	defer context.AfterFunc(read, s.cancel)()
	if _, err = io.CopyN(io.Discard, s.body, offset-s.position); err == nil {
		n, err = io.ReadFull(s.body, p[:min(int64(len(p)), s.end-offset)])
	}

	s.timer.Reset(idleTimeout)
	s.position = offset + int64(n)
	if err != nil || s.position == s.end {
		s.close()
	}
	return n, err
}

func (s *stream) request(read context.Context, offset, length int64) error {
	f, ses := s.file, s.file.session
	if length = max(length, rangeGrowth*(offset-s.start)); offset == 0 {
		length = max(length, firstRange)
	}

	ctx, cancel := context.WithCancel(ses.ctx)
	s.position, s.end = offset, min(offset+length, int64(f.attr.Size))
	s.cancel, s.timer = cancel, time.AfterFunc(requestTimeout, cancel)
	defer context.AfterFunc(read, cancel)()

	wanted := fmt.Sprintf("%d-%d", offset, s.end-1)

	res, err := ses.grid.API.GetFile(ctx, f.backup, &client.GetFileParams{Path: &f.path, Mount: &ses.id},
		func(_ context.Context, r *http.Request) error {
			r.Header.Set("Range", "bytes="+wanted)
			return nil
		})
	if err == nil {
		if s.body = res.Body; !strings.HasPrefix(res.Header.Get("Content-Range"), "bytes "+wanted+"/") {
			err = fmt.Errorf("the answer (%s) is not the requested range; a proxy may drop that header", res.Status)
		}
	}
	if err != nil {
		s.close()
	}

	return err
}

func (s *stream) close() {
	if s.body != nil {
		_ = s.body.Close() // only reading
	}
	if s.cancel != nil {
		s.timer.Stop()
		s.cancel()
	}

	s.body, s.cancel = nil, nil
}
