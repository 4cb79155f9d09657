package disk

import (
	"errors"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"bcm/fsm"
)

// markWatcher stands for the cluster, which compares each report with the previous one.
type markWatcher struct {
	t      *testing.T
	known  fsm.Capacity
	alarms int
}

// hear applies a report whose answer gets lost.
func (w *markWatcher) hear(s *Store) {
	c, err := s.Capacity()
	must(w.t, err)

	if c.OlderThan(w.known) {
		w.alarms++
	}
	w.known = c
}

// accept applies and answers the two reports with which an agent begins.
func (w *markWatcher) accept(s *Store) {
	for range 2 {
		w.hear(s)
		s.MarkAccepted()
	}
}

func killAndReopen(t *testing.T, s *Store) *Store {
	t.Helper()
	must(t, errors.Join(s.ledger.close(), s.lock.Unlock()))

	return openStore(t, s.dir, s.opt)
}

func cloneOf(t *testing.T, s *Store) *Store {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(s.dir)))

	return openStore(t, dir, s.opt)
}

func TestOlderDirectoryIsNoticedHoweverOftenItStarts(t *testing.T) {
	for _, restart := range []func(*testing.T, *Store) *Store{reopen, killAndReopen} {
		for _, cloneGoesOn := range []bool{false, true} {
			w, now := &markWatcher{t: t}, time.Unix(1e9, 0)
			newer := openStore(t, t.TempDir(), Options{Clock: func() time.Time {
				now = now.Add(time.Minute)
				return now
			}})
			w.accept(newer)

			older := cloneOf(t, newer)
			if cloneGoesOn {
				older, newer = newer, older
			}

			mustPut(t, newer, "ns", "p1", nil)
			w.accept(newer)
			wantEqual(t, "alarms before", w.alarms, 0)

			for range 3 {
				older = restart(t, older)
				_, err := older.Capacity() // reaches no manager
				must(t, err)
			}

			w.hear(older)
			wantEqual(t, "alarms", w.alarms, 1)
			w.accept(restart(t, older))
			wantEqual(t, "alarms after a further start", w.alarms, 1)
			w.accept(restart(t, newer))
			wantEqual(t, "alarms after the other has returned", w.alarms, 2)
		}
	}
}

func TestHonestStoreRaisesNoAlarm(t *testing.T) {
	random, now := rand.New(rand.NewPCG(1, 1)), time.Unix(1e9, 0)
	w := &markWatcher{t: t}
	s := openStore(t, t.TempDir(), Options{Clock: func() time.Time { return now }})
	steps := []func(){
		func() { w.hear(s) },
		func() { w.hear(s); s.MarkAccepted() },
		func() { _, _ = s.Capacity() },
		func() { s.uploadCount.Add(1) },
		func() { s = reopen(t, s) },
		func() { s = killAndReopen(t, s) },
	}

	for range 300 {
		now = now.Add(time.Duration(random.Int64N(int64(time.Hour))) - 20*time.Minute)
		steps[random.IntN(len(steps))]()
	}

	wantEqual(t, "alarms", w.alarms, 0)
}

func TestMarkIsReportedWithoutTheDisk(t *testing.T) {
	w, s := &markWatcher{t: t}, openStore(t, t.TempDir(), Options{})
	w.accept(s)
	must(t, os.RemoveAll(s.dir))

	c, _ := s.Capacity()
	wantEqual(t, "mark", c.Mark, w.known.Mark)
}
