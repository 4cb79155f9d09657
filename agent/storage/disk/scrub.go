package disk

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// scrubRun is a running scrub. The exported fields are saved to disk so that it can be
// resumed.
type scrubRun struct {
	Run         string              `json:"run"`
	LastChecked string              `json:"after"` // last name that was checked
	Report      backend.ScrubReport `json:"report"`

	store      *Store
	ns         string
	throttle   backend.Throttle
	unreadable int
	savedAt    time.Time
}

// Scrub implements [backend.Backend]. Damaged and stray files move to the quarantine; unreadable ones stay.
func (s *Store) Scrub(
	ctx context.Context,
	ns, run string,
	t backend.Throttle,
	progress func(done, all backend.ScrubReport),
) (backend.ScrubReport, error) {
	sc := &scrubRun{store: s, ns: ns, throttle: t}
	if err := sc.resume(run); err != nil {
		return backend.ScrubReport{}, err
	}

	names, all := sc.plan()
	for _, name := range names {
		if name <= sc.LastChecked {
			continue
		}
		if err := sc.check(ctx, name); err != nil {
			sc.save()
			return sc.Report, err
		}

		sc.LastChecked = name
		progress(sc.Report, all)
		if time.Since(sc.savedAt) > 10*time.Second {
			sc.save()
		}
	}

	if err := ignoreMissing(os.Remove(sc.path())); err != nil {
		s.log.Warn("could not remove the position of a scrub", "error", err)
	}

	err := sc.quarantineStrays()
	return sc.Report, err
}

// path returns the file with the saved state of the scrub.
func (sc *scrubRun) path() string { return filepath.Join(sc.store.dir, "scrub-"+sc.ns+".json") }

// resume loads the state of an earlier attempt of the same run.
func (sc *scrubRun) resume(run string) error {
	if err := blob.CheckNamespace(sc.ns); err != nil {
		return err
	}

	data, err := readRegular(sc.path())
	if err != nil || json.Unmarshal(data, sc) != nil || sc.Run != run {
		sc.Run = run
		sc.LastChecked = ""
		sc.Report = backend.ScrubReport{}
	}

	return nil
}

// save records the position. Without it, an interrupted scrub only starts again.
func (sc *scrubRun) save() {
	sc.savedAt = time.Now()
	data, err := json.Marshal(sc)
	if err == nil {
		err = os.WriteFile(sc.path(), data, 0o600)
	}
	if err != nil {
		sc.store.log.Warn("could not record the position of a scrub", "error", err)
	}
}

// plan returns the sorted names to check and the totals.
func (sc *scrubRun) plan() (names []string, all backend.ScrubReport) {
	s := sc.store
	s.mu.RLock()
	defer s.mu.RUnlock()

	sp := s.namespaces[sc.ns]
	if sp == nil {
		return nil, all
	}

	for name, e := range sp.blobs {
		if !blob.IsSessionMarker(name) {
			names = append(names, name)
			all.Bytes += e.size
		}
	}

	for name := range sp.lost {
		names = append(names, name)
	}

	slices.Sort(names)
	all.Blobs = int64(len(names))
	return names, all
}

// check checks one blob. An error stops the scrub.
func (sc *scrubRun) check(ctx context.Context, name string) error {
	var why, detail string
	f, err := openRegular(sc.store.path(sc.ns, name))
	if err == nil {
		why, err = sc.read(ctx, f)
		defer func() { _ = f.Close() }() // the file was only read
	}

	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil && sc.store.checkDir() != nil:
		return errors.Join(sc.store.checkDir(), err)
	case errors.Is(err, os.ErrNotExist):
		why = reasonMissing
	case err != nil:
		if err := sc.store.blameFile(name, err); err != nil {
			return err
		}

		sc.unreadable++
		why, detail = reasonUnreadable, ": "+err.Error()
	}

	if why == "" {
		sc.Report.Blobs++
		return sc.markRestored(f, name)
	}

	found, err := sc.markLost(f, name, why)
	if found {
		sc.Report.Damaged++
		sc.Report.AddProblem(name, why+detail)
	}

	return err
}

// read reads a file from the disk to its end, and returns what is wrong with it, "" if nothing.
func (sc *scrubRun) read(ctx context.Context, f *os.File) (why string, err error) {
	h, err := sc.store.headerOnDisk(f)
	if errors.Is(err, backend.ErrCorrupt) {
		return err.Error(), nil
	}
	if err != nil {
		return "", err
	}

	sum := sha256.New()
	n, err := io.Copy(sum, sc.throttle.Reader(ctx, f))
	sc.Report.Bytes += n

	if err == nil && [32]byte(sum.Sum(nil)) != h.sum {
		why = "the content does not match the checksum"
	}

	return why, err
}

// markLost moves a damaged file to the quarantine and marks the blob as lost. found is false if the
// blob was deleted or stored again meanwhile.
func (sc *scrubRun) markLost(f *os.File, name, why string) (found bool, err error) {
	s := sc.store
	lock := s.commitLock(sc.ns, name)
	lock.Lock()
	defer lock.Unlock()

	path := s.path(sc.ns, name)
	now, err := os.Stat(path)
	switch {
	case err == nil && why == reasonMissing:
		return false, nil // stored meanwhile
	case err == nil:
		if f != nil {
			checked, err := f.Stat()
			if err != nil || !os.SameFile(checked, now) {
				return false, err
			}
		}

		if why != reasonUnreadable && !s.quarantine(sc.ns, path) {
			why = reasonUnreadable // so that it stays lost after a restart
		}
	case !errors.Is(err, os.ErrNotExist) && !isUnreadable(err):
		return true, fmt.Errorf("storage: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	sp := s.namespaces[sc.ns]
	_, listed := sp.blobs[name]
	if !listed && sp.lost[name] == "" {
		return false, nil // deleted meanwhile
	}

	s.setLostLocked(sc.ns, name, why)
	return true, nil
}

// markRestored adds an intact blob that was lost: its file has been restored.
func (sc *scrubRun) markRestored(f *os.File, name string) error {
	s := sc.store
	if _, listed := s.lookup(sc.ns, name); listed {
		return nil
	}

	lock := s.commitLock(sc.ns, name)
	lock.Lock()
	defer lock.Unlock()

	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	h, err := s.headerOf(f)
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.namespaces[sc.ns].lost[name] != "" {
		s.namespaces[sc.ns].add(name, h)
		s.ledger.record('+', sc.ns, name)
		s.log.Info("lost blob is back", "namespace", sc.ns, "blob", name)
	}

	return nil
}
