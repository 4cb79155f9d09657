package storage_test

import (
	"crypto/sha256"
	"os"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

func TestShortListOfTheSourceTrimsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		then    func(a *storagetest.Storage) error
		trimmed int64
	}{
		"pruned": {trimmed: 1, then: func(a *storagetest.Storage) error {
			put(t, a, "kopia.maintenance", []byte("later"))
			return nil
		}},
		"without its key": {then: func(a *storagetest.Storage) error {
			return a.Store.Delete(ns, "kopia.repository", false)
		}},
		"without an index":          {then: func(a *storagetest.Storage) error { return os.Remove(file(t, a, "x1")) }},
		"newer than the last prune": {},
	} {
		a, b := twoStorages(t, disk.Options{})
		if c.then == nil {
			put(t, a, "kopia.maintenance", []byte("earlier"))
		}

		put(t, a, "p9", []byte("data"))
		if _, err := b.Copy(t.Context(), a, ns); err != nil {
			t.Fatal(err)
		}

		err := a.Store.Delete(ns, "p9", false)
		if err == nil && c.then != nil {
			err = c.then(a)
		}
		if err != nil {
			t.Fatal(err)
		}

		out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = fsm.TrimBounded })
		wantEqual(t, name+": err", err, nil)
		wantEqual(t, name+": out.Copy.Trimmed", out.Copy.Trimmed, c.trimmed)
		wantEqual(t, name+": (len(out.Warnings) == 0)", (len(out.Warnings) == 0), (c.trimmed > 0))
	}
}

func TestRefillDoesNotHideNewBackups(t *testing.T) {
	const day = 24 * time.Hour

	for name, c := range map[string]struct {
		source, here ages
		refused      bool
	}{
		"only the source went on":      {ages{"xe1": 0}, nil, false},
		"only this copy went on":       {nil, ages{"xn0_new": 0}, false},
		"both went on":                 {ages{"xe1": day}, ages{"xn0_new": 0}, true},
		"the clock here was behind":    {ages{"xe1": day}, ages{"xn0_new": 400 * day}, true},
		"the source has compacted it":  {ages{"xe2": day, "xs0_a": day}, ages{"xn0_old": 3 * day}, false},
		"a range covers it":            {ages{"xr0_7_a": day}, ages{"xn3_old": 9 * day}, false},
		"a range ends before it":       {ages{"xr0_7_a": day}, ages{"xn8_new": 9 * day}, true},
		"too young for the compaction": {ages{"xs0_a": day, "xr0_7_a": 0}, ages{"xn0_new": day + time.Hour}, true},
	} {
		old, primary := twoStorages(t, disk.Options{})
		putAged(t, old, c.source)
		putAged(t, primary, c.here)

		_, err := primary.Copy(t.Context(), old, ns, func(o *fsm.Order) { o.Doubted = true })
		if (err != nil) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %v", name, err, c.refused)
		}
	}
}

func TestMergeBringsNothingBackThatWasPruned(t *testing.T) {
	const day = 24 * time.Hour

	for name, c := range map[string]struct {
		source, here ages
		fetches      bool
	}{
		"the source went on":      {ages{"xn0_new": 0}, nil, true},
		"both went on":            {ages{"xn0_a": 0}, ages{"xn0_b": 0}, true},
		"it has the same indexes": {ages{"xn0_a": day}, ages{"xn0_a": day}, false},
		"its index was compacted": {ages{"xn0_old": 3 * day}, ages{"xs0_a": day}, false},
	} {
		source, primary := twoStorages(t, disk.Options{})
		putAged(t, source, c.source)
		putAged(t, primary, c.here)

		_, err := primary.Copy(t.Context(), source, ns, func(o *fsm.Order) { o.Doubted, o.IfNewer = true, true })
		wantEqual(t, name+": the error", err, nil)
		wantEqual(t, name+": packs are fetched", all(t, primary, time.Time{})["p0"] != "", c.fetches)
	}
}

// ages describes empty blobs.
type ages = map[string]time.Duration

func putAged(t *testing.T, s *storagetest.Storage, blobs ages) {
	t.Helper()
	for name, age := range blobs {
		upload := backend.Upload{
			Namespace: ns,
			Name:      name,
			Sum:       sha256.Sum256(nil),
			Created:   time.Now().Add(-age),
		}
		if _, err := s.Backend.Put(upload, strings.NewReader("")); err != nil {
			t.Fatal(err)
		}
	}
}

// The primary has a new disk, and has not got its data back yet.
func TestForcedTrimKeepsWhatNoPruneHasDeleted(t *testing.T) {
	everything := strings.Fields("kopia.repository p0 p1 p2 p3 p4 p5 p6 p7 x1")

	for name, c := range map[string]struct {
		lacking          []string
		recorded, giveUp bool
	}{
		"an empty primary":             {lacking: everything, recorded: true},
		"a primary with some packs":    {lacking: everything[3:], recorded: true},
		"a primary without one pack":   {lacking: everything[1:2], recorded: true},
		"an empty source without list": {lacking: everything},
		"given up by a repair":         {lacking: everything[1:3], recorded: true, giveUp: true},
	} {
		a, b := twoStorages(t, disk.Options{})
		update(t, b, a, 0)
		for _, blob := range c.lacking {
			noError(t, a.Store.Delete(ns, blob, false))
		}

		out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) {
			o.Trim = fsm.TrimAll
			o.Recorded, o.GiveUp = c.recorded, c.giveUp
		})
		noError(t, err)
		wantEqual(t, name+": all blobs stay", len(all(t, b, time.Time{})) == len(everything), !c.giveUp)
		wantEqual(t, name+": a warning", len(out.Warnings) > 0, !c.giveUp)
	}
}
