package backup

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"bcm/internal/panics"
)

// meterPeriod is the interval between progress reports.
const meterPeriod = 500 * time.Millisecond

// Meter counts the progress of an operation and reports it regularly. Its counting methods are
// fast and safe for concurrent use.
type Meter struct {
	files, bytes, cached, uploaded atomic.Int64
	totalFiles, totalBytes         atomic.Int64
	errors, paced                  atomic.Int64
	phase, item                    atomic.Pointer[string]

	events   Events
	stop     chan struct{}
	stopped  sync.WaitGroup
	panicErr error // a recovered panic of the events callback
}

// NewMeter returns a meter that reports to ev until [Meter.Stop]. ev may be nil.
func NewMeter(phase string, ev Events) *Meter {
	m := &Meter{events: ev, stop: make(chan struct{})}
	m.SetPhase(phase)
	m.SetItem("")

	if ev != nil {
		m.stopped.Go(m.reportLoop)
	}

	return m
}

// AddDone adds processed files and bytes.
func (m *Meter) AddDone(files, bytes int64) {
	m.files.Add(files)
	m.bytes.Add(bytes)
}

// ResetDone begins to count anew, for another phase.
func (m *Meter) ResetDone() {
	m.files.Store(0)
	m.bytes.Store(0)
}

// Counting returns a writer that counts its bytes as processed.
func (m *Meter) Counting(w io.Writer) io.Writer { return countingWriter{w, m} }

type countingWriter struct {
	out   io.Writer
	meter *Meter
}

func (w countingWriter) Write(p []byte) (int, error) {
	n, err := w.out.Write(p)
	w.meter.AddDone(0, int64(n))

	return n, err
}

// AddUnchanged adds a processed file that is unchanged since the previous snapshot.
func (m *Meter) AddUnchanged(bytes int64) {
	m.cached.Add(1)
	m.AddDone(1, bytes)
}

// AddParts adds what the parts of a divided run have processed. unchanged is a share of files.
func (m *Meter) AddParts(files, bytes, unchanged int64) {
	m.cached.Add(unchanged)
	m.AddDone(files, bytes)
}

// Done returns the processed files and bytes.
func (m *Meter) Done() (files, bytes int64) { return m.files.Load(), m.bytes.Load() }

// AddUploaded adds bytes sent to the storage.
func (m *Meter) AddUploaded(bytes int64) { m.uploaded.Add(bytes) }

// Pace returns the [Throttle.Take] of a throttle, and counts what it lets through. Otherwise a pack would
// count as uploaded at once, and the run would then seem to stand still.
func (m *Meter) Pace(t *Throttle) func(ctx context.Context, limit int) (int, error) {
	return func(ctx context.Context, limit int) (int, error) {
		n, err := t.Take(ctx, limit)
		if t != nil {
			m.paced.Add(int64(n))
		}

		return n, err
	}
}

// CountError counts a file that couldn't be processed.
func (m *Meter) CountError() { m.errors.Add(1) }

// SetTotal sets the expected number of files and bytes.
func (m *Meter) SetTotal(files, bytes int64) {
	m.totalFiles.Store(files)
	m.totalBytes.Store(bytes)
}

// Total returns the expected number of files and bytes.
func (m *Meter) Total() (files, bytes int64) { return m.totalFiles.Load(), m.totalBytes.Load() }

// Follow shows the progress of another operation, which is a step of this one.
func (m *Meter) Follow(e Event) {
	m.files.Store(e.Files)
	m.bytes.Store(e.Bytes)
	m.uploaded.Store(e.Uploaded)
	m.SetTotal(e.TotalFiles, e.TotalBytes)
	m.SetItem(e.Item)
}

// AddTotal adds to the expected number of files and bytes.
func (m *Meter) AddTotal(files, bytes int64) {
	m.totalFiles.Add(files)
	m.totalBytes.Add(bytes)
}

// SetPhase sets the current phase.
func (m *Meter) SetPhase(name string) { m.phase.Store(&name) }

// SetItem sets what is being processed.
func (m *Meter) SetItem(name string) { m.item.Store(&name) }

// UploadedBytes returns the number of bytes sent to the storage so far.
func (m *Meter) UploadedBytes() int64 { return m.uploaded.Load() }

// Stop reports the progress a last time and ends the reports. It must be called exactly once.
func (m *Meter) Stop() {
	close(m.stop)
	m.stopped.Wait()
	if m.panicErr != nil {
		panic(m.panicErr) // on the goroutine of the run, where the agent recovers
	}
}

func (m *Meter) reportLoop() {
	defer panics.Recover(func(err error) { m.panicErr = err })

	ticker := time.NewTicker(meterPeriod)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			m.events(m.event())
		case <-m.stop:
			m.events(m.event())
			return
		}
	}
}

func (m *Meter) event() Event {
	e := Event{
		Phase:      *m.phase.Load(),
		Item:       *m.item.Load(),
		Files:      m.files.Load(),
		Bytes:      m.bytes.Load(),
		TotalFiles: m.totalFiles.Load(),
		TotalBytes: m.totalBytes.Load(),
		Cached:     m.cached.Load(),
		Uploaded:   m.uploaded.Load(),
		Errors:     int(m.errors.Load()),
	}
	if paced := m.paced.Load(); paced > 0 {
		e.Uploaded = paced // with what is sent again after an outage
	}
	if e.TotalFiles > 0 { // the total may be estimated too low
		e.TotalFiles = max(e.TotalFiles, e.Files)
	}
	if e.TotalBytes > 0 {
		e.TotalBytes = max(e.TotalBytes, e.Bytes)
	}

	return e
}
