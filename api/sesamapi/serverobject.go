package sesamapi

import (
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// ServerObject is the last known state of an object on a SEP sesam server.
type ServerObject struct {
	rest.Meta

	// user, group, external-group, credential, acl, client, task, schedule, datastore, result, event,
	// command-event, media-pool or location
	Kind string `json:"kind"`

	Name string `json:"name"`

	// Id of the object on the server
	Remote string `json:"remote_id"`

	// Status in the cluster's terms
	Status string `json:"status"`

	// Client of a task, or task of a result
	Parent string `json:"parent"`

	// For a result: when it started
	At *time.Time `json:"at"`

	Enabled bool `json:"enabled"`

	// For a user: names of the groups
	Groups []string `json:"groups"`

	// For an access list: who has access
	Rights []string `json:"rights"`

	Comment string `json:"comment"`

	// Whether the server is unreachable, so that this is its last known state
	Stale bool `json:"stale"`

	// The object as the server returns it, without secrets
	Shown map[string]any `json:"shown"`
}

func showServerObject(_ *rest.API, v *fsm.View, m *fsm.RemoteObject) ServerObject {
	out := ServerObject{
		Meta:    rest.MetaOf(&m.Meta),
		Kind:    string(m.Kind),
		Name:    m.Name,
		Remote:  m.Remote,
		Status:  m.State,
		Parent:  m.Parent,
		At:      model.TimeOrNil(m.At),
		Enabled: m.Facts.Enabled,
		Groups:  model.List(m.Facts.Groups),
		Rights:  model.List(m.Facts.Rights),
		Comment: m.Facts.Comment,
		Stale:   rest.IsStale(v, m.Server),
		Shown:   rest.RemoteDocument(m.Doc),
	}

	return out
}

// ServerObjectNoun defines the list of objects last seen on a SEP sesam server.
func ServerObjectNoun() rest.Noun[fsm.RemoteObject, ServerObject] {
	return rest.Noun[fsm.RemoteObject, ServerObject]{
		Name:        "nodes/{node}/objects",
		Right:       fsm.DataRead,
		OperationID: "listNodeObjects",
		Summary:     "List the objects last seen on a SEP sesam server",
		Table:       func(v *fsm.View) table.Table[fsm.RemoteObject] { return v.RemoteObjects },
		Meta:        remoteMeta,
		Show:        showServerObject,
		DefaultSort: "name",
		Scope: func(c *rest.Call) ([]listing.Condition[fsm.RemoteObject], error) {
			n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
			if err != nil {
				return nil, err
			}
			if _, ok := c.View.Servers.Get(n.ID); !ok {
				return nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server", n.Ref())
			}

			byServer := listing.Filter[fsm.RemoteObject]{
				Index: "server",
				Has:   func(m *fsm.RemoteObject, key string) bool { return m.Server == key },
			}

			return listing.FixedCondition(byServer, n.ID), nil
		},
		Filters: []listing.Filter[fsm.RemoteObject]{
			{
				Name:          "kind",
				Summary:       "Kind of object",
				AllowedValues: rest.Strings(fsm.RemoteKinds()),
				Index:         "kind",
				Has:           func(m *fsm.RemoteObject, key string) bool { return string(m.Kind) == key },
			},
			{
				Name:    "status",
				Summary: "Status of the object, with the cluster's status names",
				Has:     func(m *fsm.RemoteObject, key string) bool { return m.State == key },
			},
			listing.Bool("enabled", "Only enabled or only disabled objects", func(m *fsm.RemoteObject) bool {
				return m.Facts.Enabled
			}),
		},
		Orders: []listing.Order[fsm.RemoteObject]{
			listing.ByName("name", func(m *fsm.RemoteObject) string { return m.Name }),
			listing.ByName("kind", func(m *fsm.RemoteObject) string { return string(m.Kind) }),
			listing.ByName("status", func(m *fsm.RemoteObject) string { return m.State }),
			listing.ByName("parent", func(m *fsm.RemoteObject) string { return m.Parent }),
			listing.ByTime("at", "", func(m *fsm.RemoteObject) table.Time { return m.At }),
			listing.ByChange(remoteMeta),
		},
	}
}

func remoteMeta(m *fsm.RemoteObject) *table.Meta { return &m.Meta }
