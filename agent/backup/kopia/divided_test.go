package kopia

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// A divided backup of a quiet tree is the same as an undivided one, first and after changes.
func TestDividedRandomTrees(t *testing.T) {
	eachSeedAndBackend(t, testenv.Size(1, 8), 0, func(t *testing.T, seed uint64, s *storagetest.Storage) {
		f := newRandomTree(t, seed)
		for range 60 {
			f.grow()
		}

		opt := Options{Division: divide.Tuning{PartCost: 20}}
		if seed%2 == 0 {
			opt.HugeFolder = 4
		}

		d := newDividedEnvOn(t, s, 2+int(seed%3), opt, f.root)
		for round := range 2 {
			for range 20 {
				f.change()
			}

			got := d.divided()
			want := d.wantAsUndivided(got)
			if got.NewFiles != want.NewFiles || d.filesOfParts() != want.Files {
				t.Errorf("round %d: got %d new files and %d in parts, want %d and %d",
					round, got.NewFiles, d.filesOfParts(), want.NewFiles, want.Files)
			}

			last := d.events[len(d.events)-1]
			if last.Files != want.Files || last.Bytes != want.Bytes || last.Uploaded != got.NewBytes {
				t.Errorf("got the progress %+v, want %d files and %d bytes", last, want.Files, want.Bytes)
			}
		}
	})
}

// Readers share the files evenly, wherever they are.
func TestDividedShapes(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	shapes := map[string]func(i int) string{
		"flat top":    func(i int) string { return fmt.Sprint("f", i) },
		"flat inside": func(i int) string { return fmt.Sprint("a/b/f", i) },
		"uneven":      func(i int) string { return fmt.Sprintf("d%d/f%d", max(i-72, 0)/10, i) },
		"separators":  func(i int) string { return fmt.Sprint([]string{"a/", "a.", "a b/", "a\xff/"}[i%4], i) },
	}

	d := newDividedEnv(t, 4, Options{})
	for name, pathOf := range shapes {
		dir, files := t.TempDir(), map[string]string{}
		for i := range 120 {
			files[pathOf(i)] = "x"
		}

		writeFiles(t, dir, files)
		d.source.Paths, d.options.Task = []string{dir}, name

		for _, cut := range []string{"by a listing", "by the snapshot"} {
			d.wantAsUndivided(d.divided())
			for _, r := range d.parts.Results() {
				if r.Files < 20 || r.Files > 40 {
					t.Errorf("%s, cut %s: got %d files in part %d, want about 30", name, cut, r.Files, r.Number)
				}
			}
		}
	}
}

func TestDividedSourceOptions(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	dir := gridOfFiles(t, 6, 5)
	noError(t, os.Link(dir+"/d0/f00", dir+"/d5/link"))

	sources := map[string]fsm.Source{
		"several paths": {Paths: []string{dir + "/d5", dir + "/d1/f01", dir + "/gone", dir + "/d0", dir + "/d2"}},
		"excludes":      {Paths: []string{dir}, Exclude: []string{"/d0/f01", "d5/f03", "f04", "!d3/f04", "never"}},
		"nested path":   {Paths: []string{dir, dir + "/d4/f02"}, Exclude: []string{"d4"}},
		"another name":  {Paths: []string{dir}, As: []string{"/srv/data"}, Exclude: []string{"/srv/data/d2"}},
	}

	d := newDividedEnv(t, 3, Options{})
	for name, s := range sources {
		d.source, d.options.Task = s, name

		got := d.divided()
		if want := d.wantAsUndivided(got); !slices.Equal(got.Notes, want.Notes) {
			t.Errorf("%s: got the notes %q, want %q", name, got.Notes, want.Notes)
		}
	}

	d.options.Full = true
	got := d.divided()
	if got.NewFiles != got.Files || d.filesOfParts() != got.Files {
		t.Errorf("full: got %d files read and %d in parts, want %d", got.NewFiles, d.filesOfParts(), got.Files)
	}
}

func TestDecisionToDivide(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	single := t.TempDir()
	writeFiles(t, single, map[string]string{"only": "x"})

	c := &clock{}
	d := newDividedEnv(t, 2, Options{now: c.now}, gridOfFiles(t, 2, 2))
	check := func(divided bool, reason string) {
		t.Helper()
		_, err := d.tryDivided(t.Context())
		noError(t, err)

		got := len(d.parts.Added()) > 0
		if got != divided || !strings.Contains(d.reason, reason) {
			t.Errorf("got divided=%v because %q, want %v because of %q", got, d.reason, divided, reason)
		}
	}

	d.auto = true
	check(false, "not on a network file system")

	d.whileReading("n1", sync.OnceFunc(func() { c.advance(61 * time.Minute) }))
	check(false, "too little to divide")
	check(true, "took 1h1m")

	d.auto = false
	check(true, "2 readers are set")

	d.source.Paths = []string{single}
	check(false, "too few files")
}

// The work of all readers counts, so that a backup stays divided although that has made it quick.
func TestDividedBackupRecordsItsWork(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	d := newDividedEnv(t, 2, Options{}, gridOfFiles(t, 2, 2))
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		result, err := d.readPart(ctx, node, p)
		result.Data = changeReport(t, result.Data, func(r *divide.Report) { r.Took = 20 * time.Minute })
		return result, err
	}

	d.divided()
	d.auto = true
	if d.divided(); !strings.Contains(d.reason, "took 40m") {
		t.Errorf("got the reason %q, want 40 minutes of reading", d.reason)
	}
}

// changeReport returns the data of a part's result with another report.
func changeReport(t *testing.T, data []byte, change func(*divide.Report)) []byte {
	var envelope struct{ Report divide.Report }
	if err := cbor.Unmarshal(data, &envelope); err != nil {
		t.Error(err)
	}

	change(&envelope.Report)
	data, err := envelope.Report.Encode(t.Context(), nil)
	if err != nil {
		t.Error(err)
	}

	return data
}

func TestPartOfUnknownVersion(t *testing.T) {
	d := newDividedEnv(t, 1, Options{}, t.TempDir())
	spec, err := cbor.Marshal(divide.Spec{Version: 1000})
	noError(t, err)

	for _, spec := range [][]byte{spec, nil, []byte("junk")} {
		_, err := d.readPart(t.Context(), "n1", backup.Part{Number: 1, Spec: spec})
		want(t, "reading the part", err, backup.ErrOtherFiles)
	}
}

// The readers store data again that the storage has lost.
func TestDividedBackupHeals(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	dir := gridOfFiles(t, 4, 5)
	d := newDividedEnv(t, 2, Options{}, dir)
	d.divided()
	d.lose(d.packs()...)

	snap := d.divided()
	if !healed(snap) || d.filesOfParts() != 20 {
		t.Errorf("got the warnings %v and %d files in parts, want a repair and 20", snap.Warnings, d.filesOfParts())
	}

	d.verify()
}

// The join stores data again that the storage loses after a part has ended.
func TestDataOfPartIsLost(t *testing.T) {
	dir := gridOfFiles(t, 4, 5)
	d := newDividedEnv(t, 2, Options{}, dir)

	var ended atomic.Int32
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		result, err := d.readPart(ctx, node, p)
		if ended.Add(1) == 2 {
			d.lose(d.packs()[0])
		}
		return result, err
	}

	snap := d.divided()
	wantNote(t, snap, "the storage has lost its data")
	assertSameTree(t, dir, d.withoutCache().restore(snap.ID))
}

// A report that is too large for the cluster's state travels in the repository.
func TestLargeReportOfPart(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	dir := t.TempDir()
	for i := range 200 {
		own := filepath.Join(dir, fmt.Sprint(strings.Repeat("long", 50), i))
		writeFiles(t, own, map[string]string{"blobs/p1": "", "format": "bcm-storage 1", "lock": ""})
	}

	d := newDividedEnv(t, 2, Options{}, dir)
	d.wantAsUndivided(d.divided())

	for _, r := range d.parts.Results() {
		if r.Failure != "" || len(r.Data) > 200 {
			t.Errorf("got %d bytes and the failure %q, want the ID of an object", len(r.Data), r.Failure)
		}
	}
}
