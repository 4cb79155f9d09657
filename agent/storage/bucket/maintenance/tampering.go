package maintenance

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	// tamperingValue is the name of the findings in the index.
	tamperingValue = "tampering"
	// reportTamperingFor is how long tampering is reported after the last new finding.
	reportTamperingFor = 7 * day

	maxExamples     = 10
	maxExampleRunes = 300
	maxLogged       = 1000
)

// findings collects the changes in the bucket that this storage didn't make.
type findings struct {
	worker *Worker

	mu      sync.Mutex
	stored  storedFindings
	unsaved bool
}

type storedFindings struct {
	Summary fsm.Tampering `json:"summary"`
	// Listed has the fingerprints of the persistent findings: those about a version or delete marker that
	// stays in the bucket. Every listing shows them again, but each is counted once.
	Listed map[uint64]bool `json:"listed"`
	// Other has the fingerprints of the other findings in the summary.
	Other map[uint64]bool `json:"other"`
}

func (f *findings) load(w *Worker) error {
	f.worker = w
	f.stored = storedFindings{Listed: map[uint64]bool{}, Other: map[uint64]bool{}}
	_, err := w.index.Value(tamperingValue, &f.stored)

	return err
}

func (f *findings) save() error {
	f.mu.Lock()
	defer f.mu.Unlock()

	if !f.unsaved {
		return nil
	}

	err := f.worker.index.SetValue(tamperingValue, f.stored)
	f.unsaved = err != nil

	return err
}

// Tampering describes the changes in the bucket that this storage didn't make. It is zero again a
// week after the last new one was found.
func (w *Worker) Tampering() fsm.Tampering {
	w.findings.mu.Lock()
	defer w.findings.mu.Unlock()

	w.findings.expire()
	summary := w.findings.stored.Summary
	summary.Examples = slices.Clone(summary.Examples)

	return summary
}

// Tampered reports a change of an object. Repeated calls with the same arguments count once.
func (w *Worker) Tampered(key, what string) {
	w.findings.add(key, what)

	if err := w.findings.save(); err != nil {
		w.log.Error("could not record tampering in the index", "error", err)
	}
}

// Reject reports an object that somebody else has stored under the name of an upload, and keeps
// comparisons from taking it for that upload.
func (w *Worker) Reject(o index.Object) {
	w.findings.addPersistent(foreignFingerprint(o), o.Key(), notOurs)
}

// foreignFingerprint identifies the finding that somebody else has stored an object.
func foreignFingerprint(o index.Object) uint64 {
	return versionFingerprint(s3.Object{Key: o.Key(), VersionID: o.Version, ETag: o.ETag}, "")
}

// add is like [Worker.Tampered], and leaves saving to the caller.
func (f *findings) add(key, what string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.expire()
	if id := fingerprint(key, what); !f.stored.Other[id] {
		f.stored.Other[id] = true
		f.count(key, what)
	}
}

// addPersistent records a finding that later listings will show again, unless it is already recorded.
func (f *findings) addPersistent(id uint64, key, what string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.expire()
	if !f.stored.Listed[id] {
		f.stored.Listed[id] = true
		f.count(key, what)
	}
}

// ignore keeps a listed version from being reported or examined.
func (f *findings) ignore(id uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.stored.Listed[id], f.unsaved = true, true
}

func (f *findings) isReported(id uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	return f.stored.Listed[id]
}

// forgetUnseen forgets the persistent findings that a complete comparison has no longer seen.
func (f *findings) forgetUnseen(seen map[uint64]bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	before := len(f.stored.Listed)
	maps.DeleteFunc(f.stored.Listed, func(id uint64, _ bool) bool { return !seen[id] })
	f.unsaved = f.unsaved || len(f.stored.Listed) != before
}

// inherit takes over the summary of an earlier owner if it is newer. The summary may be forged.
func (f *findings) inherit(earlier fsm.Tampering) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if earlier.Objects <= 0 || earlier.LastSeen <= f.stored.Summary.LastSeen {
		return
	}

	f.stored.Summary = fsm.Tampering{
		LastSeen: min(earlier.LastSeen, table.At(f.worker.client.Now())),
		Objects:  min(earlier.Objects, 1<<40),
	}
	for _, example := range earlier.Examples[:min(len(earlier.Examples), maxExamples/2)] {
		f.stored.Summary.Examples = append(f.stored.Summary.Examples, printable(example))
	}

	f.unsaved = true
}

// count adds a new finding to the summary. The caller holds the mutex.
func (f *findings) count(key, what string) {
	summary := &f.stored.Summary
	summary.LastSeen = table.At(f.worker.client.Now())
	summary.Objects++
	f.unsaved = true

	// The newest examples replace the oldest, so that the report shows why it has changed.
	summary.Examples = append(summary.Examples, printable(key)+": "+what)
	summary.Examples = summary.Examples[max(0, len(summary.Examples)-maxExamples):]

	if summary.Objects <= maxLogged {
		f.worker.log.Warn("the bucket was changed by somebody else", "key", printable(key), "change", what)
	}
}

// expire clears the summary if its last finding is older than reportTamperingFor. The caller holds the mutex.
func (f *findings) expire() {
	summary := f.stored.Summary
	if summary.Objects > 0 && f.worker.client.Now().Sub(summary.LastSeen.Time()) > reportTamperingFor {
		f.stored.Summary = fsm.Tampering{}
		clear(f.stored.Other)
		f.unsaved = true
	}
}

// foundAfter reports whether the newest finding is younger than a time of the bucket's clock.
func (f *findings) foundAfter(at time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	return f.stored.Summary.LastSeen > table.At(at)
}

// printable makes a text that an attacker has chosen fit for logs, terminals and notifications.
func printable(text string) string {
	runes := []rune(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}

		return '?'
	}, text))

	return string(runes[:min(len(runes), maxExampleRunes)])
}
