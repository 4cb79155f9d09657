package kopia

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/partstest"
	"bcm/fsm"
)

// verifyPart returns readers that work without faults.
func (g *readerGrid) verifyPart(o backup.VerifyOptions) partstest.Read {
	return func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
		n := g.nodes[node]
		return n.engine.VerifyPart(ctx, n.repo, o, part, nil)
	}
}

// compareVerifications checks that a divided verification has the result of an undivided one.
func (g *readerGrid) compareVerifications(
	t *testing.T, o backup.VerifyOptions, read partstest.Read,
) backup.VerifyReport {
	t.Helper()
	wanted, wantedErr := g.engine.Verify(t.Context(), g.repo, o, nil)

	division, parts, reason := g.division(t, read)
	var warnings backup.WarningList
	o.Division, o.Warn = division, warnings.AddWarning

	var last backup.Event
	got, err := g.engine.Verify(t.Context(), g.repo, o, func(e backup.Event) { last = e })
	if len(parts.Added()) < 2 {
		t.Fatalf("got %d parts (%s, %v), want several", len(parts.Added()), *reason, err)
	}

	if wantedErr != nil { // how much was read of damaged files isn't compared
		got.ReadFiles, got.ReadBytes = wanted.ReadFiles, wanted.ReadBytes
	} else if last.Files != last.TotalFiles || last.Bytes != last.TotalBytes {
		t.Errorf("the progress ends at %+v, want the totals", last)
	}

	if !reflect.DeepEqual(got, wanted) || errors.Is(err, backup.ErrCorrupt) != errors.Is(wantedErr, backup.ErrCorrupt) {
		t.Errorf("\n got %+v, %v\nwant %+v, %v", got, err, wanted, wantedErr)
	}
	if _, n := warnings.All(); n != wanted.ProblemCount {
		t.Errorf("got %d warnings, want %d", n, wanted.ProblemCount)
	}

	return got
}

// flipByte damages a blob's file and corrects its header, so that only decrypting it finds the damage.
func flipByte(t *testing.T, path string) (back func()) {
	t.Helper()
	flip := func() {
		data, err := os.ReadFile(path)
		if err == nil {
			data[len(data)/3] ^= 1
			sum := sha256.Sum256(data[64:])
			copy(data[24:], sum[:])
			binary.BigEndian.PutUint32(data[56:], crc32.Checksum(data[:56], crc32.MakeTable(crc32.Castagnoli)))

			err = errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, data, 0o600))
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	flip()
	return flip
}

func TestDividedVerification(t *testing.T) {
	g := newReaderGrid(t)
	dir := t.TempDir()
	writeRandomFiles(t, dir, 60, 3_000)
	writeFiles(t, dir, map[string]string{"a/equal": "equal", "z/equal": "equal"})
	first := g.backup(dir)
	firstPack := g.packs()[0]

	if err := os.RemoveAll(filepath.Join(dir, "d03")); err != nil {
		t.Fatal(err)
	}

	writeFiles(t, dir, map[string]string{"d20/later": "later"})
	second := g.backup(dir)
	source := fsm.Source{Paths: []string{unevenTree(t)}}
	if _, err := g.engine.Backup(t.Context(), g.repo, source, backup.BackupOptions{Client: "c2"}, nil); err != nil {
		t.Fatal(err)
	}

	all := backup.VerifyOptions{Percent: 100}
	failing := func(context.Context, string, backup.Part) (backup.PartResult, error) {
		return backup.PartResult{}, errors.New("lost")
	}

	t.Run("intact", func(t *testing.T) {
		g.compareVerifications(t, all, g.verifyPart(all))
		g.compareVerifications(t, all, failing)

		one := backup.VerifyOptions{Percent: 100, Snapshots: []backup.SnapshotID{first.ID}}
		g.compareVerifications(t, one, g.verifyPart(one))
	})

	t.Run("a snapshot is missing", func(t *testing.T) {
		o := backup.VerifyOptions{Percent: 100, Expected: []backup.SnapshotID{first.ID, "gone"}}
		if report := g.compareVerifications(t, o, g.verifyPart(all)); len(report.Damaged) != 1 {
			t.Errorf("got the damaged snapshots %v, want the missing one", report.Damaged)
		}
	})

	for name, read := range map[string]partstest.Read{
		"readers find it": g.verifyPart(all),
		"readers fail":    failing,
		"readers lack the snapshots": func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			p.Spec = []byte(strings.Replace(string(p.Spec), `"newest":"2`, `"newest":"1970-01-01T00:00:00Z","x":"`, 1))
			return g.verifyPart(all)(ctx, node, p)
		},
	} {
		t.Run("damaged data, "+name, func(t *testing.T) {
			defer flipByte(t, firstPack)()
			if report := g.compareVerifications(t, all, read); len(report.Damaged) != 2 {
				t.Errorf("got the damaged snapshots %v, want both with the file", report.Damaged)
			}
		})
	}

	t.Run("a pack is lost", func(t *testing.T) {
		defer g.lose(firstPack)()
		g.compareVerifications(t, all, g.verifyPart(all))
	})

	t.Run("a snapshot is deleted meanwhile", func(t *testing.T) {
		var once sync.Once
		read := func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			once.Do(func() { _, _ = g.engine.Forget(ctx, g.repo, second.ID) })
			return g.verifyPart(all)(ctx, node, p)
		}

		division, _, _ := g.division(t, read)
		report, err := g.engine.Verify(t.Context(), g.repo, backup.VerifyOptions{Percent: 100, Division: division}, nil)
		if err != nil || report.Snapshots != 3 {
			t.Errorf("got %+v, %v; want three intact snapshots", report, err)
		}
	})

	for text, o := range map[string]backup.VerifyOptions{"no file data": {}, "too little data": all} {
		division, parts, reason := g.division(t, failing)
		division.Auto = true
		o.Division = division

		_, err := g.engine.Verify(t.Context(), g.repo, o, nil)
		if err != nil || !strings.Contains(*reason, text) || len(parts.Added()) > 0 {
			t.Errorf("got %q, %d parts, %v; want %q and no parts", *reason, len(parts.Added()), err, text)
		}
	}
}
