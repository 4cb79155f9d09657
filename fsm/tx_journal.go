package fsm

import (
	"iter"
	"slices"

	"bcm/fsm/table"
)

// journal has the rows that a transaction has changed, as they were before.
type journal struct {
	rows    []formerRow
	known   map[[2]string]bool // by table and id
	outside []string
}

type formerRow struct {
	table table.Any
	id    string
	row   any // nil if there was none
}

func (j *journal) add(t table.Any, id string, old any, existed bool) {
	if j == nil || j.known[[2]string{t.Name(), id}] {
		return
	}
	if !existed {
		old = nil
	}

	j.known[[2]string{t.Name(), id}] = true
	j.rows = append(j.rows, formerRow{t, id, old})
}

// Watch lets the transaction remember what it changes from now on.
func (tx *Tx) Watch() { tx.journal = &journal{known: make(map[[2]string]bool)} }

// ChangedRows yields the rows of a table that have changed since [Tx.Watch], before and after. Either may be nil.
func ChangedRows[T any](tx *Tx, t table.Table[T]) iter.Seq2[*T, *T] {
	return func(yield func(before, after *T) bool) {
		for _, former := range tx.journal.rows {
			before, _ := former.row.(*T)
			if former.table.Name() != t.Name() {
				continue
			}

			after, _ := t.Get(former.id)
			if before != after && !yield(before, after) {
				return
			}
		}
	}
}

// Before returns the state as it was at [Tx.Watch]. It is valid until the next change.
func (tx *Tx) Before() *Tables {
	before := *tx.Tables
	for i, t := range tx.List() {
		isOfTable := func(former formerRow) bool { return former.table == t }
		if !slices.ContainsFunc(tx.journal.rows, isOfTable) {
			continue
		}

		fork := t.Fork()
		for _, former := range tx.journal.rows {
			switch {
			case !isOfTable(former):
			case former.row == nil:
				fork.Remove(former.id)
			default:
				fork.Replace(former.row)
			}
		}

		before.setTable(i, fork)
	}

	return &before
}

// NoteOutsideLoss records what a change takes away on a SEP sesam server, where no row shows it. It ignores "".
func (tx *Tx) NoteOutsideLoss(reason string) {
	if tx.journal != nil && reason != "" {
		tx.journal.outside = append(tx.journal.outside, reason)
	}
}

// OutsideLosses returns the reasons of [Tx.NoteOutsideLoss].
func (tx *Tx) OutsideLosses() []string { return tx.journal.outside }
