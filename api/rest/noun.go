package rest

import (
	"iter"
	"slices"
	"strings"

	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Definition is an entry in the list of nouns: a [Noun], or an [Area] that has no list of objects.
type Definition interface {
	Operations() []Route
	Topics() []Topic // of the event stream
}

// Area defines routes that belong together, but to no list of objects.
type Area []Route

// Operations returns the routes of the area.
func (a Area) Operations() []Route { return a }

// Topics returns nil: an area has no objects to stream.
func (Area) Topics() []Topic { return nil }

// Noun defines one kind of object: its list with filters, orders and search, its other routes, and
// its topic of the event stream. The rows T of the state are shown as D.
type Noun[T, D any] struct {
	Name        string    // plural: the path of the list below /v1/, and the name of the topic
	Right       fsm.Right // to read the objects
	OperationID string    // operation id of the list
	Summary     string    // what the list does, in a line
	HasTopic    bool      // whether the event stream has a topic for these objects
	Routes      []Route   // all routes except the list

	// These fields are those of [listing.Listing].
	Table        func(v *fsm.View) table.Table[T]
	Meta         func(row *T) *table.Meta
	Filters      []listing.Filter[T]
	Orders       []listing.Order[T]
	DefaultSort  string
	MatchRelated func(v *fsm.View, q string) func(row *T) bool
	RelatedKeys  func(v *fsm.View, q string) map[string]map[string]bool
	RemoteRows   func(v *fsm.View) iter.Seq[*T]

	// Show converts a row to its JSON type.
	Show func(a *API, v *fsm.View, row *T) D
	// Redact removes from a shown row what is hidden from the user; may be nil.
	Redact func(c *Call, row *T, shown *D)
	// ForCaller adds to a shown row what depends on who asks; may be nil.
	ForCaller func(c *Call, row *T, shown *D)
	// HideCommands removes from a copy of a row the commands and their output that the user may not see, and reports
	// whether it had any. A search matches only the rest. It may be nil.
	HideCommands func(f *hiding.Filter, row *T) bool
	// Scope returns the conditions that restrict the list, for example to the node in the path; may
	// be nil.
	Scope func(c *Call) ([]listing.Condition[T], error)
	// ChangedSince returns the rows that have changed after an index; nil means all such rows of
	// the table.
	ChangedSince func(v *fsm.View, index uint64) iter.Seq[*T]
	// IsRunning reports whether a row is a run in progress; nil for objects other than runs.
	IsRunning func(row *T) bool
}

// List is one page of a listing.
type List[D any] struct {
	Items []D `json:"items"`

	// Number of items on all pages
	Total int `json:"total"`

	// Cursor of the next page; absent on the last page
	Next string `json:"next,omitempty"`
}

// Operations returns the route of the list, followed by the other routes.
func (n Noun[T, D]) Operations() []Route {
	return append([]Route{Get("/v1/"+n.Name, n.Right, n.OperationID, n.Summary, n.bindList)}, n.Routes...)
}

// bindList binds the list to its route.
func (n Noun[T, D]) bindList(a *API, r Route) {
	rows := listing.Listing[T]{
		Table:        n.Table,
		Meta:         n.Meta,
		Filters:      n.Filters,
		Orders:       n.Orders,
		DefaultSort:  n.DefaultSort,
		MatchRelated: n.MatchRelated,
		RelatedKeys:  n.RelatedKeys,
		RemoteRows:   n.RemoteRows,
	}

	for _, p := range rows.Params() {
		r = r.With(Param(p))
	}

	Handle(func(c *Call) (List[D], error) { return n.page(c, &rows) })(a, r)
}

// page returns the page that a request asks for, without the rows that access lists hide.
func (n Noun[T, D]) page(c *Call, rows *listing.Listing[T]) (List[D], error) {
	var within []listing.Condition[T]
	if n.Scope != nil {
		var err error
		if within, err = n.Scope(c); err != nil {
			return List[D]{}, err
		}
	}

	q, err := rows.ParseQuery(c.View, c.Query, slices.Concat(within, VisibleOnly[T](c), n.visibleMatches(c)))
	if err != nil {
		return List[D]{}, err
	}

	found, total, next := q.Page()
	page := List[D]{
		Items: make([]D, 0, len(found)),
		Total: total,
		Next:  next,
	}

	for _, row := range found {
		page.Items = append(page.Items, n.showTo(c, row))
	}

	return page, nil
}

// ShowTo returns a row as the user may see it.
func ShowTo[T, D any](c *Call, row *T, show func(*API, *fsm.View, *T) D, redact func(*Call, *T, *D)) D {
	d := show(c.API, c.View, row)
	seesAll := !c.IsSubjectToACLs() && c.Filter().SeesCommands()
	if redact != nil && !seesAll {
		redact(c, row, &d)
	}
	return d
}

func (n Noun[T, D]) showTo(c *Call, row *T) D {
	shown := ShowTo(c, row, n.Show, n.Redact)
	if n.ForCaller != nil {
		n.ForCaller(c, row, &shown)
	}

	return shown
}

// Topic is one kind of object whose changes can be streamed.
type Topic struct {
	Name  string // also the noun of removals in the audit trail
	Right fsm.Right
	// Changes returns the objects that have changed after index and that the user may see, in the
	// order of their changes.
	Changes func(c *Call, index uint64) []Change
	// LiveRun returns the row of a run in progress, or nil.
	LiveRun func(v *fsm.View, id string) any
}

// Change is an object after its last change.
type Change struct {
	Index  uint64
	Topic  string
	Object any
}

// Topics returns the noun's topic of the event stream, if it has one.
func (n Noun[T, D]) Topics() []Topic {
	if !n.HasTopic {
		return nil
	}

	changed := n.ChangedSince
	if changed == nil {
		changed = func(v *fsm.View, index uint64) iter.Seq[*T] { return n.Table(v).Since(index) }
	}

	t := Topic{
		Name:  n.Name,
		Right: n.Right,
		Changes: func(c *Call, index uint64) []Change {
			var all []Change
			for row := range changed(c.View, index) {
				if c.Sees(row) {
					all = append(all, Change{n.Meta(row).Index, n.Name, n.showTo(c, row)})
				}
			}

			return all
		},
	}

	if n.IsRunning != nil {
		t.LiveRun = func(v *fsm.View, id string) any {
			row, ok := n.Table(v).Get(id)
			if ok && n.IsRunning(row) {
				return row
			}
			return nil
		}
	}

	return []Topic{t}
}

// TopicNames returns the names of all topics.
func (a *API) TopicNames() []string {
	var names []string
	for _, t := range a.topics {
		names = append(names, t.Name)
	}
	return names
}

// WantedTopics returns the requested topics, or else all that the user may read.
func (c *Call) WantedTopics() ([]Topic, error) {
	var wanted []string
	for _, value := range c.Query["topics"] {
		for name := range strings.SplitSeq(value, ",") {
			if name = strings.TrimSpace(name); name != "" {
				wanted = append(wanted, name)
			}
		}
	}

	for _, name := range wanted {
		if !slices.Contains(c.TopicNames(), name) {
			return nil, Invalid("topics", "unknown topic %q; the topics are %s",
				name, strings.Join(c.TopicNames(), ", "))
		}
	}

	var chosen []Topic
	for _, t := range c.topics {
		selected := slices.Contains(wanted, t.Name)
		if len(wanted) == 0 {
			selected = c.Access.May(t.Right)
		}
		if !selected {
			continue
		}
		if err := c.Access.Need(t.Right, t.Name); err != nil {
			return nil, err
		}

		chosen = append(chosen, t)
	}

	return chosen, nil
}
