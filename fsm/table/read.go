package table

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
)

const (
	// A batch is large enough to be worth a goroutine, and small enough to stay in the processor's cache.
	batchRows  = 1024
	batchBytes = 1 << 20

	// maxDecoders limits the copies of equal strings, since each decoder has its own [Interner].
	maxDecoders = 4
)

// read fills an empty table with encoded rows, which must come in the order of their ids. It decodes them on several
// cores, because that is most of a manager's start.
func (t *store[R]) read(n int, next func() ([]byte, error)) error {
	if t.Len() > 0 {
		return fmt.Errorf("snapshot is damaged: it contains table %q twice", t.Name())
	}

	rows := make([]R, 0, min(n, 1<<20))
	decoders := make([]decoder[R], min(maxDecoders, n/batchRows+1))

	var err error
	left := n
	for turn, ended := 0, 0; ended < len(decoders); turn++ {
		d := &decoders[turn%len(decoders)]
		d.busy.Wait()
		rows, err = append(rows, d.rows...), cmp.Or(err, d.err)
		d.rows = d.rows[:0]

		if left > 0 && err == nil {
			err = d.fill(&left, next)
			d.busy.Go(func() { d.decode(t) })
		} else {
			t.sum.add(d.sum)
			ended++
		}
	}

	if err = cmp.Or(err, t.checkOrder(rows)); err == nil {
		t.load(rows)
	}

	return err
}

func (t *store[R]) checkOrder(rows []R) error {
	last := ""
	for _, row := range rows {
		id := t.schema.Meta(row).ID
		if id <= last {
			return fmt.Errorf("snapshot is damaged: row %q of %s is out of order", id, t.Name())
		}
		last = id
	}

	return nil
}

// decoder turns one batch of records after the other into rows.
type decoder[R any] struct {
	busy   sync.WaitGroup
	reader *rowReader

	records []byte
	ends    []int // of each record

	rows []R
	sum  Sum // of all batches
	err  error
}

func (d *decoder[R]) fill(left *int, next func() ([]byte, error)) error {
	d.records, d.ends = d.records[:0], d.ends[:0]
	for ; *left > 0 && len(d.ends) < batchRows && len(d.records) < batchBytes; *left-- {
		data, err := next()
		if err != nil {
			return err
		}

		d.records = append(d.records, data...)
		d.ends = append(d.ends, len(d.records))
	}

	return nil
}

func (d *decoder[R]) decode(t *store[R]) {
	if d.reader == nil {
		d.reader = newRowReader(reflect.TypeFor[R]().Elem(), newInterner())
	}

	start := 0
	for _, end := range d.ends {
		data, row := slices.Clip(d.records[start:end]), t.schema.newRow()
		if err := d.reader.read(data, row); err != nil {
			d.err = fmt.Errorf("snapshot is damaged: a row of %s cannot be read: %w", t.Name(), err)
			return
		}

		if t.schema.Intern != nil {
			t.schema.Intern(row, d.reader.interner)
		}
		if t.schema.Canonical == nil {
			d.sum.add(t.sumOf(data)) // data is the row's encoding already
		} else {
			d.sum.add(t.rowSum(row))
		}

		d.rows, start = append(d.rows, row), end
	}
}
