package spill

import (
	"bufio"
	"container/heap"
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"slices"
)

// recordOverhead is the memory that a record needs in addition to its text, in bytes.
const recordOverhead = 24

// Sorter sorts any number of records. It writes sorted runs to a temporary file and merges them. It
// is not safe for concurrent use.
type Sorter struct {
	maxBytes int
	file     File
	runs     []Extent

	records []string // not yet in a run
	bytes   int
}

// NewSorter returns a sorter that keeps about maxBytes in memory, and the rest in a directory.
func NewSorter(dir string, maxBytes int) *Sorter {
	return &Sorter{maxBytes: maxBytes, file: File{Dir: dir}}
}

// Add adds a record.
func (s *Sorter) Add(record string) error {
	s.records = append(s.records, record)
	s.bytes += len(record) + recordOverhead
	if s.bytes < s.maxBytes {
		return nil
	}

	slices.Sort(s.records)
	run, err := s.file.Append(func(out *bufio.Writer) {
		for _, r := range s.records {
			_, _ = out.Write(binary.AppendUvarint(out.AvailableBuffer(), uint64(len(r))))
			_, _ = out.WriteString(r)
		}
	})
	if err != nil {
		return err
	}

	s.runs = append(s.runs, run)
	s.records, s.bytes = nil, 0
	return nil
}

// All returns the records in ascending order. An error ends the sequence.
func (s *Sorter) All() iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		slices.Sort(s.records)
		all := []*run{{records: s.records}}
		for _, e := range s.runs {
			all = append(all, &run{file: bufio.NewReaderSize(s.file.Reader(e), bufferBytes)})
		}

		if err := merge(all, func(record string) bool { return yield(record, nil) }); err != nil {
			yield("", err)
		}
	}
}

// Close frees the temporary file.
func (s *Sorter) Close() { s.file.Close() }

// merge calls yield for the records of all runs in ascending order.
func merge(all []*run, yield func(string) bool) error {
	var open runHeap
	for _, r := range all {
		ok, err := r.advance()
		if err != nil {
			return err
		}
		if ok {
			heap.Push(&open, r)
		}
	}

	for len(open) > 0 && yield(open[0].current) {
		ok, err := open[0].advance()
		switch {
		case err != nil:
			return err
		case ok:
			heap.Fix(&open, 0)
		default:
			heap.Pop(&open)
		}
	}

	return nil
}

// run is a sequence of sorted records in a file or in memory.
type run struct {
	file    *bufio.Reader
	records []string
	current string
}

// advance reads the next record and reports whether there is one.
func (r *run) advance() (bool, error) {
	if r.file == nil {
		if len(r.records) == 0 {
			return false, nil
		}

		r.current, r.records = r.records[0], r.records[1:]
		return true, nil
	}

	length, err := binary.ReadUvarint(r.file)
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	text := make([]byte, length)
	_, err = io.ReadFull(r.file, text)
	r.current = string(text)

	return err == nil, err
}

// runHeap orders runs by their current record.
type runHeap []*run

func (h runHeap) Len() int           { return len(h) }
func (h runHeap) Less(i, j int) bool { return h[i].current < h[j].current }
func (h runHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *runHeap) Push(r any)        { *h = append(*h, r.(*run)) }

func (h *runHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
