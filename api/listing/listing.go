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
)

// Bounds on pages.
const (
	defaultLimit = 100
	maxLimit     = 1000
)

// Listing declares the list of one noun.
type Listing[T any] struct {
	Table   func(v *fsm.View) fsm.Table[T]
	Meta    func(row *T) *fsm.Meta
	Filters []Filter[T]
	Orders  []Order[T]
	Sort    string // the default order

	// Texts returns a function that reports whether the search text q matches a related object
	// that a row shows, such as the name of its client; may be nil.
	Texts func(v *fsm.View, q string) func(row *T) bool
	// Found returns, by the name of an index, the keys of the rows that Texts matches. A search
	// then need not look at every row of a large table; may be nil.
	Found func(v *fsm.View, q string) map[string]map[string]bool
	// Foreign returns rows that are not in the table, such as objects of SEP sesam servers;
	// may be nil.
	Foreign func(v *fsm.View) iter.Seq[*T]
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
		{"q", "string", "Returns only objects whose id, name or other texts contain this, regardless of case"},
		{"sort", "string", "Fields to sort by, separated by commas; - before a field sorts it in descending order: " +
			strings.Join(l.sortable(), ", ") + ". Default: " + l.Sort},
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

// sortable returns the names of all orders.
func (l *Listing[T]) sortable() []string {
	var names []string
	for _, o := range l.Orders {
		names = append(names, o.Name)
	}
	return names
}

// Read reads the query parameters of a request. within are conditions that all rows must meet.
func (l *Listing[T]) Read(v *fsm.View, params url.Values, within []Condition[T]) (*Query[T], error) {
	q := &Query[T]{
		view:       v,
		table:      l.Table(v),
		meta:       l.Meta,
		searchText: strings.ToLower(params.Get("q")),
		sortParam:  cmp.Or(params.Get("sort"), l.Sort),
	}

	var err error
	if q.conditions, err = l.conditions(v, params, within); err != nil {
		return nil, err
	}
	if q.sort, err = l.sort(q.sortParam); err != nil {
		return nil, err
	}
	if q.limit, err = Limit(params); err != nil {
		return nil, err
	}

	if s := params.Get("next"); s != "" {
		if q.from, err = readCursor(s, q.sortParam, len(q.sort)); err != nil {
			return nil, err
		}
	}

	if l.Foreign != nil {
		q.foreign = slices.Collect(l.Foreign(v))
	}
	if q.searchText != "" && l.Texts != nil {
		q.matchesRelated = l.Texts(v, q.searchText)
	}
	if q.searchText != "" && l.Found != nil && q.table.Len() > FewRows {
		q.search(l.Found(v, q.searchText))
	}

	return q, nil
}

// Limit reads how many rows a page may have.
func Limit(params url.Values) (int, error) {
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

// conditions reads the filters of a request.
func (l *Listing[T]) conditions(v *fsm.View, params url.Values, all []Condition[T]) ([]Condition[T], error) {
	for _, f := range l.Filters {
		values := params[f.Name]
		if len(values) == 0 {
			continue
		}

		c := Condition[T]{Filter: f}
		if f.HasIn != nil {
			c.Has = func(row *T, key string) bool { return f.HasIn(v, row, key) }
		}

		for _, value := range values {
			keys, err := f.keys(v, value)
			if err != nil {
				return nil, err
			}

			c.Keys = append(c.Keys, keys...)
			if f.Named && params.Has(OriginFilter) {
				c.Keys = append(c.Keys, value)
			}
		}

		slices.Sort(c.Keys)
		c.Keys = slices.Compact(c.Keys)
		all = append(all, c)
	}

	return all, nil
}

// sort reads the fields to sort by.
func (l *Listing[T]) sort(text string) ([]sortField[T], error) {
	var sort []sortField[T]
	for field := range strings.SplitSeq(text, ",") {
		name, descending := strings.CutPrefix(strings.TrimSpace(field), "-")
		i := slices.IndexFunc(l.Orders, func(o Order[T]) bool { return o.Name == name })
		if i < 0 {
			return nil, problem.Invalid("sort", "no such field %q; there are %s",
				name, strings.Join(l.sortable(), ", "))
		}

		sort = append(sort, sortField[T]{l.Orders[i], descending})
	}

	return sort, nil
}
