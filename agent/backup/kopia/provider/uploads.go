package provider

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"
	kopiablob "github.com/kopia/kopia/repo/blob"

	"bcm/agent/backup/spool"
	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
	"bcm/internal/panics"
)

// uploadsPerStripe keeps a link busy while its storage flushes a pack and answers.
const uploadsPerStripe = 2

// uploads are the data packs that an operation sends in the background. Otherwise kopia would stop reading a file
// during each upload, and use one stripe at a time.
//
// kopia takes these packs for stored. So all that may depend on them waits, above all an index, and a failed
// upload ends the operation.
type uploads struct {
	ctx       context.Context //nolint:containedctx // of the operation; nil if it sends nothing in the background
	throttled bool
	turn      sync.Mutex    // held by the writer that waits for room
	oneEnded  chan struct{} // wakes that writer

	mu      sync.Mutex
	running []chan struct{} // each is closed when its upload has ended
}

// UploadInBackground lets the operation of ctx go on while its data packs are sent. With a limited bandwidth,
// only stripes do that: it would just add to what an interruption loses.
func UploadInBackground(ctx context.Context, throttled bool) {
	u := &OperationOf(ctx).uploads
	u.ctx, u.throttled = ctx, throttled
	u.oneEnded = make(chan struct{}, 1)
}

// spooledPack has the checksum that its data had in kopia's memory, so the storage notices a faulty spool.
type spooledPack struct {
	*spool.Buffer
	sum uint64
}

func (p spooledPack) QuickSum() uint64 { return p.sum }

// startUpload begins to send a pack. If it returns false, the caller must send it. That lets many writers
// send more packs at once than the spool holds.
func (o *Operation) startUpload(data kopiablob.Bytes, send func(context.Context, blob.Body) error) bool {
	u := &o.uploads
	if u.ctx == nil || !u.turn.TryLock() {
		return false
	}
	defer u.turn.Unlock()

	hash, buffer := xxhash.New(), u.awaitRoom(int64(data.Length()), o.spoolDir)
	if buffer == nil {
		return false
	}
	if _, err := data.WriteTo(io.MultiWriter(hash, buffer)); cmp.Or(err, buffer.Err()) != nil {
		buffer.Free()
		return false
	}

	end := u.add()
	go func() {
		defer end()
		defer buffer.Free()
		defer panics.Recover(o.Fail)

		if err := send(u.ctx, spooledPack{buffer, hash.Sum64()}); err != nil {
			o.Fail(err)
		}
	}()
	return true
}

// awaitRoom returns the buffer for a further upload, nil if there will be none.
func (u *uploads) awaitRoom(size int64, dir string) *spool.Buffer {
	stripes := volume.CountOpen(u.ctx)
	if stripes == 1 && u.throttled {
		return nil
	} else if stripes == 1 {
		dir = ""
	}

	for {
		if running := len(u.current()); running < uploadsPerStripe*stripes {
			buffer := spool.New(size, dir)
			if buffer != nil || running == 0 {
				return buffer
			}
		}

		<-u.oneEnded
	}
}

func (u *uploads) add() (end func()) {
	u.mu.Lock()
	defer u.mu.Unlock()

	done := make(chan struct{})
	u.running = append(u.running, done)
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()

		u.running = slices.DeleteFunc(u.running, func(other chan struct{}) bool { return other == done })
		close(done)
		select {
		case u.oneEnded <- struct{}{}:
		default:
		}
	}
}

func (u *uploads) current() []chan struct{} {
	u.mu.Lock()
	defer u.mu.Unlock()

	return slices.Clone(u.running)
}

// awaitUploads returns nil when the storages have all packs whose uploads have begun.
func (o *Operation) awaitUploads() error {
	if o.uploads.ctx == nil {
		return nil
	}

	for _, done := range o.uploads.current() {
		<-done
	}
	return o.Err()
}
