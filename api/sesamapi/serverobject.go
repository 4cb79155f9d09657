package sesamapi

import (
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/remote"
	"bcm/fsm/sesamstate"
)

// ServerObject is the last known state of an object on a SEP sesam server.
type ServerObject struct {
	rest.Meta

	// user, group, external-group, credential, acl, client, task, schedule, datastore or result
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

func showServerObject(_ *rest.API, v *fsm.View, m *sesamstate.RemoteObject) ServerObject {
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
func ServerObjectNoun() rest.Noun[sesamstate.RemoteObject, ServerObject] {
	return rest.Noun[sesamstate.RemoteObject, ServerObject]{
		Name:        "nodes/{node}/objects",
		Right:       access.DataRead,
		OperationID: "listNodeObjects",
		Summary:     "List the objects last seen on a SEP sesam server",
		Table:       func(v *fsm.View) fsm.Table[sesamstate.RemoteObject] { return v.RemoteObjects },
		Meta:        remoteMeta,
		Show:        showServerObject,
		DefaultSort: "name",
		Scope: func(c *rest.Call) ([]listing.Condition[sesamstate.RemoteObject], error) {
			n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
			if err != nil {
				return nil, err
			}
			if _, ok := c.View.Servers.Get(n.ID); !ok {
				return nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server", n.Name)
			}

			byServer := listing.Filter[sesamstate.RemoteObject]{
				Index: "server",
				Has:   func(m *sesamstate.RemoteObject, key string) bool { return m.Server == key },
			}

			return listing.FixedCondition(byServer, n.ID), nil
		},
		Filters: []listing.Filter[sesamstate.RemoteObject]{
			{
				Name:          "kind",
				Summary:       "Kind of object",
				AllowedValues: rest.Strings(remote.ObjectKinds()),
				Index:         "kind",
				Has:           func(m *sesamstate.RemoteObject, key string) bool { return string(m.Kind) == key },
			},
			{
				Name:    "status",
				Summary: "Status of the object, with the cluster's status names",
				Has:     func(m *sesamstate.RemoteObject, key string) bool { return m.State == key },
			},
			listing.Bool("enabled", "Only enabled or only disabled objects", func(m *sesamstate.RemoteObject) bool {
				return m.Facts.Enabled
			}),
		},
		Orders: []listing.Order[sesamstate.RemoteObject]{
			listing.ByName("name", func(m *sesamstate.RemoteObject) string { return m.Name }),
			listing.ByName("kind", func(m *sesamstate.RemoteObject) string { return string(m.Kind) }),
			listing.ByName("status", func(m *sesamstate.RemoteObject) string { return m.State }),
			listing.ByName("parent", func(m *sesamstate.RemoteObject) string { return m.Parent }),
			listing.ByTime("at", "", func(m *sesamstate.RemoteObject) fsm.Time { return m.At }),
			listing.ByChange(remoteMeta),
		},
	}
}

func remoteMeta(m *sesamstate.RemoteObject) *fsm.Meta { return &m.Meta }
