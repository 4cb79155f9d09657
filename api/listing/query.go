package listing

import (
	"iter"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// MaxRowsToSort is the number of rows up to which a page sorts all of them. For more rows it walks
// over an index that has them in order.
const MaxRowsToSort = 4096

// Query is one request for a page.
type Query[T any] struct {
	view           *fsm.View
	table          table.Table[T]
	meta           func(*T) *table.Meta
	conditions     []Condition[T]
	searchText     string // in lower case
	matchesRelated func(row *T) bool
	hits           map[*T]bool  // all rows of the table that the search finds; nil if unknown
	foreign        iter.Seq[*T] // rows that are not in the table
	sort           []sortField[T]
	sortParam      string // sort as the client wrote it
	limit          int
	after          *cursor // nil for the first page
}

// sortField is a field to sort by, with its direction.
type sortField[T any] struct {
	Order[T]
	descending bool
}

// Page returns the rows of the page, the number of rows on all pages, and the cursor of the next
// page, which is "" on the last one.
func (q *Query[T]) Page() (rows []*T, total int, next string) {
	best, count := q.mostSelective()
	fewHits := q.hits != nil && len(q.hits) <= MaxRowsToSort
	manyRows := count > MaxRowsToSort && !fewHits
	sortedByIndex := len(q.sort) == 1 && q.sort[0].Index != ""

	if sortedByIndex && manyRows {
		walked := q.walkIndex()
		rows, total = q.sortPage(Chain(slices.Values(walked), q.matchingForeign()))
		if q.after == nil || q.after.Total == 0 {
			total += q.countMatches(best, count) - len(walked) // walked is only a part of the table
		} else {
			total = q.after.Total
		}
	} else {
		rows, total = q.sortPage(Chain(q.matchingOwn(best, count), q.matchingForeign()))
	}

	if len(rows) > q.limit {
		rows = rows[:q.limit]
		last := q.cursorOf(rows[q.limit-1])
		last.Total = total
		next = last.String()
	}

	return rows, total, next
}

// matches reports whether a row meets all conditions and the search.
func (q *Query[T]) matches(row *T, foreign bool) bool {
	for i := range q.conditions {
		c := &q.conditions[i]
		if !slices.ContainsFunc(c.Keys, func(key string) bool { return c.Has(row, key) }) {
			return false
		}
	}

	if q.hits != nil && q.hits[row] {
		return true
	}
	if q.hits != nil && !foreign {
		return false
	}

	if q.searchText == "" || q.table.Matches(row, q.searchText) {
		return true
	}

	return q.matchesRelated != nil && q.matchesRelated(row)
}

// mostSelective returns the condition whose index leaves the fewest rows, and their number.
func (q *Query[T]) mostSelective() (best *Condition[T], count int) {
	count = q.table.Len()
	for i := range q.conditions {
		c := &q.conditions[i]
		if c.Index == "" {
			continue
		}

		n := 0
		for _, key := range c.Keys {
			n += q.table.Count(c.Index, key)
		}

		if n <= count {
			best, count = c, n
		}
	}

	return best, count
}

// Chain returns the rows of several sequences, one after the other.
func Chain[T any](all ...iter.Seq[*T]) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, rows := range all {
			for row := range rows {
				if !yield(row) {
					return
				}
			}
		}
	}
}

// matchingOwn returns the matching rows of the table.
func (q *Query[T]) matchingOwn(best *Condition[T], count int) iter.Seq[*T] {
	return q.matching(q.candidates(best, count), false)
}

// matchingForeign returns the matching rows that are not in the table.
func (q *Query[T]) matchingForeign() iter.Seq[*T] { return q.matching(q.foreign, true) }

func (q *Query[T]) matching(rows iter.Seq[*T], foreign bool) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for row := range rows {
			if q.matches(row, foreign) && !yield(row) {
				return
			}
		}
	}
}

// candidates returns the rows of the table that the best condition or the search leaves, each once.
func (q *Query[T]) candidates(best *Condition[T], count int) iter.Seq[*T] {
	if q.hits != nil && len(q.hits) < count {
		return maps.Keys(q.hits)
	}
	if best == nil {
		return q.table.All()
	}

	return func(yield func(*T) bool) {
		seen := make(map[*T]bool)
		for _, key := range best.Keys {
			for row := range q.table.By(best.Index, key) {
				if len(best.Keys) > 1 {
					if seen[row] {
						continue
					}
					seen[row] = true
				}

				if !yield(row) {
					return
				}
			}
		}
	}
}

// walkIndex returns the rows of the page and one more, in the order of an index.
func (q *Query[T]) walkIndex() []*T {
	var from *table.Position
	if q.after != nil {
		from = &table.Position{Key: string(q.after.Keys[0]), ID: q.after.ID}
	}

	var rows []*T
	for _, row := range q.table.Walk(q.sort[0].Index, q.sort[0].descending, from) {
		if !q.matches(row, false) {
			continue
		}

		rows = append(rows, row)
		if len(rows) > q.limit {
			break
		}
	}

	return rows
}

// countMatches returns the number of matching rows in the table. If an index knows it, it looks at
// no row.
func (q *Query[T]) countMatches(best *Condition[T], count int) int {
	singleIndexKey := len(q.conditions) == 1 && best != nil && len(best.Keys) == 1
	if q.searchText == "" && (len(q.conditions) == 0 || singleIndexKey) {
		return count
	}

	n := 0
	for range q.matchingOwn(best, count) {
		n++
	}

	return n
}

// sortPage sorts rows. It returns the rows of the page plus one, and the total number of rows.
func (q *Query[T]) sortPage(all iter.Seq[*T]) (rows []*T, total int) {
	type sortable struct {
		cursor
		row *T
	}

	var found []sortable
	sort := func() {
		slices.SortFunc(found, func(a, b sortable) int { return q.compare(&a.cursor, &b.cursor) })
		found = found[:min(len(found), q.limit+1)]
	}

	maxBuffered := 8 * (q.limit + 1) // sorting in parts keeps the memory for a long list small
	var position, last cursor        // rows after last can't be on the page
	for row := range all {
		total++
		q.moveTo(&position, row)
		if q.after != nil && q.compare(&position, q.after) <= 0 || last.Keys != nil && q.compare(&position, &last) > 0 {
			continue
		}

		found = append(found, sortable{position, row})
		position = cursor{}
		if len(found) == maxBuffered {
			sort()
			last = found[q.limit].cursor
		}
	}

	sort()
	for _, s := range found {
		rows = append(rows, s.row)
	}

	return rows, total
}

// hitsDivisor limits the collected hits of a search to the table's size divided by this number.
// With more hits, checking each row is just as fast.
const hitsDivisor = 8

// collectHits sets q.hits to the rows that contain the search text or have one of the index keys.
// It leaves q.hits nil if there are too many.
func (q *Query[T]) collectHits(keys map[string]map[string]bool) {
	maxHits := max(q.table.Len()/hitsDivisor, MaxRowsToSort)
	hits := make(map[*T]bool)
	for index, wanted := range keys {
		for key := range wanted {
			if len(hits)+q.table.Count(index, key) > maxHits {
				return
			}

			for row := range q.table.By(index, key) {
				hits[row] = true
			}
		}
	}

	for row := range q.table.Search(q.searchText) {
		hits[row] = true
		if len(hits) > maxHits {
			return
		}
	}

	q.hits = hits
}
