package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// journalRetention is how long a reported run stays in the journal. If the cluster is restored from
// a snapshot within that time, the result can be reported again.
const journalRetention = 90 * 24 * time.Hour

// staleResultAfter is the age from which a backup runs again instead of being reported again. The cluster
// would take it for a new one, although its snapshot may have expired.
const staleResultAfter = time.Hour

// attempt is the journal's state of one attempt of a run.
type attempt struct {
	ID      string
	Number  int32
	Kind    fsm.OrderKind
	Fence   fsm.Fence
	Event   event        // the latest event
	At      table.Time   // of the latest event
	Outcome *fsm.Outcome // if finished
	Reason  string       // if interrupted
	Cause   fsm.Cause    // if interrupted
	Refused fsm.Code     // if a manager refused the result

	Repository string
	Elsewhere  bool // a restored state has given the same order for another repository

	Cleanup       *fsm.Order   // while its cleanup is pending
	CleanupResult *fsm.Cleanup // until the result is acknowledged
}

// hasResult reports whether the attempt has a result.
func (a *attempt) hasResult() bool {
	return a.Event == eventFinished || a.Event == eventInterrupted || a.Event == eventAcknowledged
}

// mayBeOlderThan reports whether the last event is older than d, or of unknown age because the clock
// was set back by more than that.
func (a *attempt) mayBeOlderThan(d time.Duration) bool { return time.Since(a.At.Time()).Abs() > d }

// report returns the command that reports the attempt's result.
func (a *attempt) report() fsm.Command {
	if a.Outcome != nil && a.Refused == fsm.Invalid {
		// Without a readable result the run would stay open and be requested again and again.
		return reportCommandsFor(a.Kind).finish(a.ID, a.Number, fsm.Outcome{
			Status: fsm.Failed,
			Error:  "the managers can't read the result that the node reports: upgrade them",
		})
	}

	repeated := a.Kind == fsm.BackupOrder && a.Event == eventAcknowledged
	if repeated && (a.Elsewhere || a.mayBeOlderThan(staleResultAfter)) {
		why := fsm.Failure{Text: "the state was restored from a time when it ran"}
		return reportCommandsFor(a.Kind).interrupt(a.ID, a.Number, why)
	}

	if a.Outcome != nil {
		outcome := *a.Outcome
		outcome.Proved = outcome.Proved && !repeated // the backup may have been deleted since

		return reportCommandsFor(a.Kind).finish(a.ID, a.Number, outcome)
	}

	return reportCommandsFor(a.Kind).interrupt(a.ID, a.Number, fsm.Failure{Text: a.Reason, Cause: a.Cause})
}

// journal records the node's attempts. Records are on disk before the agent acts on them. It
// isn't safe for concurrent use, and must not be used after a write error, because the content
// of the file is then unknown.
type journal struct {
	path string
	file *os.File
	size int64
	runs map[string][]*attempt
}

// openJournal reads the journal in dir or creates one.
func openJournal(dir string, now time.Time) (*journal, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}

	j := &journal{path: filepath.Join(dir, "journal"), runs: make(map[string][]*attempt)}
	data, err := os.ReadFile(j.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("journal: %w", err)
	}

	records, validSize, err := readJournal(data)
	if err != nil {
		return nil, fmt.Errorf(
			"journal %s: %w; restore the file, or move it away if you no longer need the results of this node's runs",
			j.path, err)
	}

	for _, r := range records {
		if err := j.applyRecord(r); err != nil {
			return nil, fmt.Errorf("journal %s: %w", j.path, err)
		}
	}

	if validSize == 0 || j.dropExpired(now) > 0 {
		return j, j.rewrite()
	}

	return j, j.open(int64(validSize))
}

// open opens the file for appending after its last complete record.
func (j *journal) open(validSize int64) error {
	f, err := os.OpenFile(j.path, os.O_RDWR, 0o600)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	if err := errors.Join(f.Truncate(validSize), f.Sync()); err != nil {
		return errors.Join(fmt.Errorf("journal: %w", err), f.Close())
	}
	if _, err := f.Seek(validSize, 0); err != nil {
		return errors.Join(fmt.Errorf("journal: %w", err), f.Close())
	}

	j.file, j.size = f, validSize
	return nil
}

// write appends the records, syncs the file, and then updates the state in memory.
func (j *journal) write(records ...record) error {
	var b []byte
	for _, r := range records {
		var err error
		if b, err = appendFrame(b, r.forDisk()); err != nil {
			return err
		}
	}

	if _, err := j.file.Write(b); err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	if err := j.file.Sync(); err != nil {
		return fmt.Errorf("journal: %w", err)
	}

	j.size += int64(len(b))
	for _, r := range records {
		if err := j.applyRecord(r); err != nil {
			return fmt.Errorf("journal: %w", err)
		}
	}

	return nil
}

// applyRecord applies a record to the state in memory.
func (j *journal) applyRecord(r record) error {
	if !slices.Contains(knownEvents, r.Event) {
		return nil // written by a newer version; one that older versions must not skip comes with a new format
	}

	a := j.get(r.ID, r.Attempt)
	if r.Event == eventAccepted {
		if a != nil || r.Fence == nil {
			return fmt.Errorf("run %s attempt %d is accepted twice or without a fence", r.ID, r.Attempt)
		}

		a = &attempt{
			ID:         r.ID,
			Number:     r.Attempt,
			Kind:       r.Kind,
			Fence:      *r.Fence,
			Repository: r.Repository,
		}

		j.runs[r.ID] = append(j.runs[r.ID], a)
	}

	if a == nil {
		return fmt.Errorf("run %s attempt %d is %s but was never accepted", r.ID, r.Attempt, r.Event)
	}

	switch r.Event {
	case eventAccepted, eventStarted:
	case eventFinished:
		if r.Outcome == nil {
			return fmt.Errorf("run %s attempt %d is finished without an outcome", r.ID, r.Attempt)
		}
		a.Outcome = r.Outcome
	case eventInterrupted:
		a.Reason, a.Cause = r.Reason, r.Cause
	case eventAcknowledged:
		a.Refused = r.Refused
		a.Outcome = withoutAllWarnings(a.Outcome)
	}

	a.Event, a.At = r.Event, r.At
	a.Cleanup, a.CleanupResult = r.Cleanup, r.CleanupResult
	return nil
}

// get returns an attempt, nil if unknown.
func (j *journal) get(id string, number int32) *attempt {
	for _, a := range j.runs[id] {
		if a.Number == number {
			return a
		}
	}

	return nil
}

// highestFence returns the highest fence seen for a run, zero if there is none.
func (j *journal) highestFence(id string) fsm.Fence {
	var top fsm.Fence
	for _, a := range j.runs[id] {
		if top.Less(a.Fence) {
			top = a.Fence
		}
	}

	return top
}

// filter returns the attempts for which want is true, sorted by run and number.
func (j *journal) filter(want func(*attempt) bool) []*attempt {
	var list []*attempt
	for _, attempts := range j.runs {
		for _, a := range attempts {
			if want(a) {
				list = append(list, a)
			}
		}
	}

	slices.SortFunc(list, func(a, b *attempt) int {
		if c := strings.Compare(a.ID, b.ID); c != 0 {
			return c
		}
		return int(a.Number) - int(b.Number)
	})

	return list
}

// dropExpired removes runs that were acknowledged more than journalRetention ago and returns the
// number of their attempts. The run's highest fence is forgotten too; no order for it can arrive
// after so long.
func (j *journal) dropExpired(now time.Time) int {
	n := 0
	for id, attempts := range j.runs {
		old := !slices.ContainsFunc(attempts, func(a *attempt) bool {
			return a.Event != eventAcknowledged || table.At(now).Sub(a.At) < journalRetention
		})
		if old {
			n += len(attempts)
			delete(j.runs, id)
		}
	}

	return n
}

// compact removes old runs from memory and disk.
func (j *journal) compact(now time.Time) error {
	if j.dropExpired(now) == 0 {
		return nil
	}
	if err := j.file.Close(); err != nil {
		return fmt.Errorf("journal: %w", err)
	}

	return j.rewrite()
}

// rewrite replaces the file by one with only the records of known runs. It copies the records
// unchanged, since those of a newer version may have more fields than this one knows.
func (j *journal) rewrite() error {
	old, err := os.ReadFile(j.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("journal: %w", err)
	}

	b := []byte(journalFormat)
	for at := len(journalFormat); at < len(old); {
		payload, size, ok := parseFrame(old[at:])
		if !ok {
			break // an incomplete record at the end
		}

		var r struct {
			ID string `cbor:"id"`
		}
		if err := table.Decode(payload, &r); err != nil {
			return fmt.Errorf("journal: %w", err)
		}
		if len(j.runs[r.ID]) > 0 {
			b = append(b, old[at:at+size]...)
		}

		at += size
	}

	if err := WriteFile(j.path, b, 0o600); err != nil {
		return fmt.Errorf("journal: %w", err)
	}

	return j.open(int64(len(b)))
}

func (j *journal) close() error { return j.file.Close() }
