package api

import (
	"iter"
	"slices"
	"strings"

	"bcm/api/listing"
	"bcm/fsm"
	"bcm/fsm/access"
)

// nouns lists everything that the API offers. The router, the OpenAPI document and the event stream
// are built from it. The stream has its topics in this order.
func nouns(a *API) []definition {
	return []definition{
		nodeNoun(),
		nodeEventNoun(),
		joinArea(),
		serverArea(),
		serverObjectNoun(),
		syncNoun(),
		proxyArea(),
		userNoun(),
		groupNoun(),
		sessionArea(),
		accessArea(),
		aclNoun(),
		credentialNoun(),
		joinTokenNoun(),
		apiTokenNoun(),
		clientNoun(),
		taskNoun(),
		scheduleNoun(),
		repositoryNoun(),
		snapshotArea(),
		assignmentNoun(),
		certificateNoun(),
		backupNoun(),
		backupFileArea(),
		fileSearchArea(),
		jobNoun(),
		restoreNoun(),
		verificationNoun(),
		drillNoun(),
		approvalNoun(a.Now),
		eventNoun(),
		receiverNoun(),
		notificationNoun(),
		mailServerArea(),
		clusterArea{},
		stateCopyArea(),
		settingArea(),
		monitorArea(),
		healthArea(),
		overviewArea(),
		streamArea(),
		documentArea(),
	}
}

// definition is an entry in the list of nouns: a [noun], or an [area] that has no list of objects.
type definition interface {
	operations() []route
	topics() []topic // of the event stream
}

// area defines routes that belong together, but to no list of objects.
type area []route

func (a area) operations() []route { return a }
func (area) topics() []topic       { return nil }

// noun defines one kind of object: its list with filters, orders and search, its other routes, and
// its topic of the event stream. The rows T of the state are shown as D.
type noun[T, D any] struct {
	name    string       // plural: the path of the list below /v1/, and the name of the topic
	right   access.Right // to read the objects
	id      string       // operation id of the list
	says    string       // what the list does, in a line
	streams bool         // whether the event stream has a topic for these objects
	routes  []route      // all routes except the list

	// These fields are those of [listing.Listing].
	table   func(v *fsm.View) fsm.Table[T]
	meta    func(row *T) *fsm.Meta
	filters []listing.Filter[T]
	orders  []listing.Order[T]
	sort    string
	texts   func(v *fsm.View, q string) func(row *T) bool
	found   func(v *fsm.View, q string) map[string]map[string]bool
	foreign func(v *fsm.View) iter.Seq[*T]

	// show converts a row to its JSON type.
	show func(a *API, v *fsm.View, row *T) D
	// veil removes from a shown row what access lists hide from the user; may be nil.
	veil func(c *call, row *T, shown *D)
	// within returns conditions that all rows must meet because of the path; may be nil.
	within func(c *call) ([]listing.Condition[T], error)
	// changed returns the rows that have changed after an index; nil means all such rows of the table.
	changed func(v *fsm.View, index uint64) iter.Seq[*T]
	// live reports whether a row is a run in progress; nil if the objects are no runs.
	live func(row *T) bool
}

// List is one page of a listing.
type List[D any] struct {
	Items []D    `json:"items"`
	Total int    `json:"total" doc:"Number of items on all pages"`
	Next  string `json:"next,omitempty" doc:"Cursor of the next page; absent on the last page"`
}

func (n noun[T, D]) operations() []route {
	return append([]route{get("/v1/"+n.name, n.right, n.id, n.says, n.list)}, n.routes...)
}

// list binds the list to its route.
func (n noun[T, D]) list(a *API, r route) {
	rows := listing.Listing[T]{Table: n.table, Meta: n.meta, Filters: n.filters, Orders: n.orders, Sort: n.sort,
		Texts: n.texts, Found: n.found, Foreign: n.foreign}
	for _, p := range rows.Params() {
		r = r.with(param(p))
	}
	read(func(c *call) (List[D], error) { return n.page(c, &rows) })(a, r)
}

// page returns the page that a request asks for, without the rows that access lists hide.
func (n noun[T, D]) page(c *call, rows *listing.Listing[T]) (List[D], error) {
	var within []listing.Condition[T]
	if n.within != nil {
		var err error
		if within, err = n.within(c); err != nil {
			return List[D]{}, err
		}
	}
	q, err := rows.Read(c.view, c.query, append(within, unhidden[T](c)...))
	if err != nil {
		return List[D]{}, err
	}
	found, total, next := q.Page()
	page := List[D]{Items: make([]D, 0, len(found)), Total: total, Next: next}
	for _, row := range found {
		page.Items = append(page.Items, shownTo(c, row, n.show, n.veil))
	}
	return page, nil
}

// shownTo returns a row as the user may see it.
func shownTo[T, D any](c *call, row *T, show func(*API, *fsm.View, *T) D, veil func(*call, *T, *D)) D {
	d := show(c.API, c.view, row)
	if veil != nil && c.barrable() {
		veil(c, row, &d)
	}
	return d
}

// topic is one kind of object whose changes can be streamed.
type topic struct {
	name  string // also the noun of removals in the audit trail
	right access.Right
	// changes returns the objects that have changed after index and that the user may see, in the
	// order of their changes.
	changes func(c *call, index uint64) []change
	// run returns the row of a run in progress, or nil.
	run func(v *fsm.View, id string) any
}

// change is an object after its last change.
type change struct {
	index  uint64
	topic  string
	object any
}

func (n noun[T, D]) topics() []topic {
	if !n.streams {
		return nil
	}
	changed := n.changed
	if changed == nil {
		changed = func(v *fsm.View, index uint64) iter.Seq[*T] { return n.table(v).Since(index) }
	}
	t := topic{name: n.name, right: n.right, changes: func(c *call, index uint64) []change {
		var all []change
		for row := range changed(c.view, index) {
			if c.sees(row) {
				all = append(all, change{n.meta(row).Index, n.name, shownTo(c, row, n.show, n.veil)})
			}
		}
		return all
	}}
	if n.live != nil {
		t.run = func(v *fsm.View, id string) any {
			if row, ok := n.table(v).Get(id); ok && n.live(row) {
				return row
			}
			return nil
		}
	}
	return []topic{t}
}

// topicNames returns the names of all topics.
func (a *API) topicNames() []string {
	var names []string
	for _, t := range a.topics {
		names = append(names, t.name)
	}
	return names
}

// wantedTopics returns the requested topics, or else all that the user may read.
func (c *call) wantedTopics() ([]topic, error) {
	var wanted []string
	for _, value := range c.query["topics"] {
		for name := range strings.SplitSeq(value, ",") {
			if name = strings.TrimSpace(name); name != "" {
				wanted = append(wanted, name)
			}
		}
	}
	for _, name := range wanted {
		if !slices.Contains(c.topicNames(), name) {
			return nil, invalid("topics", "unknown topic %q; the topics are %s", name, strings.Join(c.topicNames(), ", "))
		}
	}
	var chosen []topic
	for _, t := range c.topics {
		if len(wanted) > 0 && !slices.Contains(wanted, t.name) || len(wanted) == 0 && !c.access.May(t.right) {
			continue
		}
		if err := c.access.Need(t.right, t.name); err != nil {
			return nil, err
		}
		chosen = append(chosen, t)
	}
	return chosen, nil
}
