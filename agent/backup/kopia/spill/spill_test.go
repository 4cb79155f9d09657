package spill_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/spill"
)

func TestSetInTemporaryFile(t *testing.T) {
	dir := t.TempDir()
	set := spill.NewSet(dir, 56)
	defer set.Close()

	for i := range uint64(100) {
		if err := set.Add(i * 37 % 100 * 2); err != nil {
			t.Fatal(err)
		}
	}

	for n := range uint64(202) {
		got, err := set.Contains(n)
		want := n%2 == 0 && n < 200
		if got != want || err != nil {
			t.Errorf("%d: got %v, %v; want %v", n, got, err, want)
		}
	}

	left, err := os.ReadDir(dir)
	if len(left) > 0 || err != nil {
		t.Errorf("got the files %v and %v, want none", left, err)
	}
}

func TestSorterKeepsAllRecords(t *testing.T) {
	records := []string{"", "a\x00b", "\xff"}
	for i := range 500 {
		records = append(records, strconv.Itoa(i*37%100)) // each five times
	}

	for name, maxBytes := range map[string]int{"in memory": 1 << 20, "in several runs": 1000, "a run for each": 1} {
		t.Run(name, func(t *testing.T) {
			sorter := spill.NewSorter(t.TempDir(), maxBytes)
			defer sorter.Close()

			for _, record := range records {
				if err := sorter.Add(record); err != nil {
					t.Fatal(err)
				}
			}

			var got []string
			for record, err := range sorter.All() {
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, record)
			}

			if want := slices.Sorted(slices.Values(records)); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestUnusableDirectoryIsAnErrorOfTheDisk(t *testing.T) {
	sorter := spill.NewSorter(filepath.Join(t.TempDir(), "missing"), 1)
	defer sorter.Close()

	if err := sorter.Add("record"); !errors.Is(err, backup.ErrDisk) {
		t.Errorf("got %v, want %v", err, backup.ErrDisk)
	}
}
