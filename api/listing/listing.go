package listing

import (
	"cmp"
	"iter"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/table"
)

// The default and the maximum number of rows on a page.
const (
	defaultLimit = 100
	maxLimit     = 1000
)

// Listing declares how the rows of one table can be filtered, sorted and searched. Table returns
// that table, and Meta the id and the timestamps of a row.
type Listing[T any] struct {
	Table       func(v *fsm.View) table.Table[T]
	Meta        func(row *T) *table.Meta
	Filters     []Filter[T]
	Orders      []Order[T]
	DefaultSort string // the default order

	// MatchRelated returns a function that reports whether the search text q matches a related
	// object that a row shows, such as the name of its client; may be nil.
	MatchRelated func(v *fsm.View, q string) func(row *T) bool
	// RelatedKeys speeds up MatchRelated for large tables; may be nil. It maps the name of an index
	// to the keys that match q. For example, it maps "client" to the ids of the clients whose name
	// contains q.
	RelatedKeys func(v *fsm.View, q string) map[string]map[string]bool
	// RemoteRows returns rows that are not in the table, such as objects of SEP sesam servers;
	// may be nil.
	RemoteRows func(v *fsm.View) iter.Seq[*T]
}

// Param describes a query parameter.
type Param struct {
	Name    string
	Kind    string // "string", "boolean", "integer" or "array"
	Summary string
}

// Params returns the query parameters of the list.
func (l *Listing[T]) Params() []Param {
	params := []Param{
		{"q", "string", "Returns only objects whose name or other texts contain this, regardless of case; " +
			"an id matches whole, or by at least 8 characters"},
		{"sort", "string", "Fields to sort by, separated by commas; - before a field sorts it in descending order: " +
			strings.Join(l.orderNames(), ", ") + ". Default: " + l.DefaultSort},
		{
			Name: "limit",
			Kind: "integer",
			Summary: "Maximum number of objects on a page, up to " + strconv.Itoa(maxLimit) +
				"; default: " + strconv.Itoa(defaultLimit),
		},
		{"next", "string", "Continues a list: the value of next in the previous page"},
	}

	for _, f := range l.Filters {
		summary := f.Summary
		if len(f.AllowedValues) > 0 {
			summary += ": " + strings.Join(f.AllowedValues, ", ")
		}
		params = append(params, Param{f.Name, "array", summary})
	}

	return params
}

// orderNames returns the names of all orders.
func (l *Listing[T]) orderNames() []string {
	var names []string
	for _, o := range l.Orders {
		names = append(names, o.Name)
	}
	return names
}

// ParseQuery parses the query parameters of a request. All rows must also meet the conditions in
// scope.
func (l *Listing[T]) ParseQuery(v *fsm.View, params url.Values, scope []Condition[T]) (*Query[T], error) {
	q := &Query[T]{
		view:       v,
		table:      l.Table(v),
		meta:       l.Meta,
		foreign:    Chain[T](),
		searchText: SearchText(params),
		sortParam:  cmp.Or(params.Get("sort"), l.DefaultSort),
	}

	var err error
	if q.conditions, err = l.parseFilters(v, params, scope); err != nil {
		return nil, err
	}
	if q.sort, err = l.parseSort(q.sortParam); err != nil {
		return nil, err
	}
	if q.limit, err = ParseLimit(params); err != nil {
		return nil, err
	}

	if s := params.Get("next"); s != "" {
		if q.after, err = parseCursor(s, q.sortParam, len(q.sort)); err != nil {
			return nil, err
		}
	}

	if l.RemoteRows != nil {
		q.foreign = l.RemoteRows(v)
	}
	if q.searchText != "" && l.MatchRelated != nil {
		q.matchesRelated = l.MatchRelated(v, q.searchText)
	}
	if q.searchText != "" && l.RelatedKeys != nil && q.table.Len() > MaxRowsToSort {
		q.collectHits(l.RelatedKeys(v, q.searchText))
	}

	return q, nil
}

// SearchText returns the parameter q as it is compared. Pasted texts often end with a space.
func SearchText(params url.Values) string { return strings.ToLower(strings.TrimSpace(params.Get("q"))) }

// ParseLimit returns the page size that the parameter limit requests, or the default.
func ParseLimit(params url.Values) (int, error) {
	s := params.Get("limit")
	if s == "" {
		return defaultLimit, nil
	}

	n, err := strconv.Atoi(s)
	if err != nil || n < 1 || n > maxLimit {
		return 0, problem.Invalid("limit", "%q is not a number from 1 to %d", s, maxLimit)
	}

	return n, nil
}

// parseFilters appends a condition to all for each filter that the request uses.
func (l *Listing[T]) parseFilters(v *fsm.View, params url.Values, all []Condition[T]) ([]Condition[T], error) {
	for _, f := range l.Filters {
		values := params[f.Name]
		if len(values) == 0 {
			continue
		}

		groups := [][]string{values}
		if f.Groups != nil {
			groups = f.Groups(values)
		}

		for _, group := range groups {
			c, err := f.condition(v, group, params.Has(OriginFilter))
			if err != nil {
				return nil, err
			}
			all = append(all, c)
		}
	}

	return all, nil
}

// parseSort parses a list of fields to sort by, such as "-rank,name".
func (l *Listing[T]) parseSort(text string) ([]sortField[T], error) {
	var sort []sortField[T]
	for field := range strings.SplitSeq(text, ",") {
		name, descending := strings.CutPrefix(strings.TrimSpace(field), "-")
		i := slices.IndexFunc(l.Orders, func(o Order[T]) bool { return o.Name == name })
		if i < 0 {
			return nil, problem.Invalid("sort", "no such field %q; there are %s",
				name, strings.Join(l.orderNames(), ", "))
		}

		sort = append(sort, sortField[T]{l.Orders[i], descending})
	}

	return sort, nil
}
