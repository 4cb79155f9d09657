package spill

import (
	"bufio"
	"encoding/binary"
	"slices"
	"sort"
)

// numberBytes is the size of a number in the file.
const numberBytes = 8

// Set is a set of numbers for many additions and few lookups: a lookup searches each sorted run in
// the temporary file. It is not safe for concurrent use.
type Set struct {
	maxNumbers int
	file       File
	runs       []Extent

	numbers []uint64 // not yet in a run
	sorted  bool
}

// NewSet returns a set that keeps about maxBytes in memory, and the rest in a directory.
func NewSet(dir string, maxBytes int) *Set {
	return &Set{maxNumbers: maxBytes / numberBytes, file: File{Dir: dir}}
}

// Add adds a number.
func (s *Set) Add(n uint64) error {
	s.numbers, s.sorted = append(s.numbers, n), false
	if len(s.numbers) < s.maxNumbers {
		return nil
	}

	slices.Sort(s.numbers)
	run, err := s.file.Append(func(out *bufio.Writer) {
		for _, n := range s.numbers {
			_, _ = out.Write(binary.BigEndian.AppendUint64(out.AvailableBuffer(), n))
		}
	})

	if err != nil {
		s.maxNumbers *= 2 // so that the next additions don't sort and fail again
		return err
	}

	s.runs = append(s.runs, run)
	s.numbers = s.numbers[:0]
	return nil
}

// Contains reports whether a number was added.
func (s *Set) Contains(n uint64) (found bool, err error) {
	if !s.sorted {
		slices.Sort(s.numbers)
		s.sorted = true
	}

	_, found = slices.BinarySearch(s.numbers, n)
	for _, run := range s.runs {
		if found || err != nil {
			break
		}
		found, err = s.runContains(run, n)
	}

	return found, err
}

func (s *Set) runContains(run Extent, n uint64) (found bool, err error) {
	r := s.file.Reader(run)
	buf := make([]byte, numberBytes)

	sort.Search(int(run.Length/numberBytes), func(i int) bool {
		if _, failure := r.ReadAt(buf, int64(i)*numberBytes); failure != nil {
			err = failure
		}

		stored := binary.BigEndian.Uint64(buf)
		found = found || stored == n
		return stored >= n
	})

	return found && err == nil, err
}

// Close frees the temporary file.
func (s *Set) Close() { s.file.Close() }
