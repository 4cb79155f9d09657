package listing

import (
	"bytes"
	"cmp"
	"encoding/base64"

	"bcm/api/problem"
	"bcm/fsm/table"
)

// cursor is the position of a row in a sorted list. It consists of the row's keys instead of its
// number, so it stays valid when rows are added or removed.
type cursor struct {
	Sort string   `cbor:"s"`
	Keys [][]byte `cbor:"k"`
	ID   string   `cbor:"i"`

	// Total is the number of rows on all pages, as counted for the first one. Counting them again
	// for each page may take longer than the page.
	Total int `cbor:"t,omitempty"`
}

// String returns the cursor as clients get it.
func (c *cursor) String() string {
	data, err := table.Encode(c)
	if err != nil {
		return "" // impossible: only texts and a number
	}
	return base64.RawURLEncoding.EncodeToString(data)
}

// parseCursor decodes a cursor. It returns an error if the cursor was made for another sort order
// or another number of sort fields.
func parseCursor(s, sort string, fields int) (*cursor, error) {
	var c cursor
	data, err := base64.RawURLEncoding.DecodeString(s)
	if err != nil || table.Decode(data, &c) != nil || c.ID == "" || len(c.Keys) == 0 {
		return nil, problem.Invalid("next", "this is no cursor; take next of the page before")
	}
	if c.Sort != sort || len(c.Keys) != fields {
		return nil, problem.Invalid("next", "this cursor belongs to a listing sorted by %s", c.Sort)
	}

	return &c, nil
}

// cursorOf returns the position of a row.
func (q *Query[T]) cursorOf(row *T) *cursor {
	c := &cursor{Sort: q.sortParam}
	q.moveTo(c, row)
	return c
}

// moveTo sets a cursor to the position of a row, and reuses the memory of its keys.
func (q *Query[T]) moveTo(c *cursor, row *T) {
	if c.Keys == nil {
		c.Keys = make([][]byte, len(q.sort))
	}

	c.ID = q.meta(row).ID
	for i, s := range q.sort {
		c.Keys[i] = append(c.Keys[i][:0], s.Key(q.view, row)...)
	}
}

// compare orders two positions. Rows with equal keys are ordered by their ids, in the direction of
// the last field, as in a walk over an index.
func (q *Query[T]) compare(a, b *cursor) int {
	descending := false
	for i := range q.sort {
		descending = q.sort[i].descending
		if c := bytes.Compare(a.Keys[i], b.Keys[i]); c != 0 {
			return applyDirection(c, descending)
		}
	}

	return applyDirection(cmp.Compare(a.ID, b.ID), descending)
}

func applyDirection(c int, descending bool) int {
	if descending {
		return -c
	}
	return c
}
