package api

import (
	"time"

	"bcm/api/listing"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/remote"
	"bcm/fsm/sesamstate"
)

// ServerObject is the last known state of an object on a SEP sesam server.
type ServerObject struct {
	Meta
	Kind    string         `json:"kind" doc:"user, group, external-group, credential, acl, client, task, schedule, datastore or result"`
	Name    string         `json:"name"`
	Remote  string         `json:"remote_id" doc:"Id of the object on the server"`
	Status  string         `json:"status" doc:"Status in the cluster's terms"`
	Parent  string         `json:"parent" doc:"Client of a task, or task of a result"`
	At      *time.Time     `json:"at" doc:"For a result: when it started"`
	Enabled bool           `json:"enabled"`
	Groups  []string       `json:"groups" doc:"For a user: names of the groups"`
	Rights  []string       `json:"rights" doc:"For an access list: who has access"`
	Comment string         `json:"comment"`
	Stale   bool           `json:"stale" doc:"Whether the server is unreachable, so that this is its last known state"`
	Shown   map[string]any `json:"shown" doc:"The object as the server returns it, without secrets"`
}

func showServerObject(_ *API, v *fsm.View, m *sesamstate.RemoteObject) ServerObject {
	out := ServerObject{Meta: metaOf(&m.Meta), Kind: string(m.Kind), Name: m.Name, Remote: m.Remote, Status: m.State, Parent: m.Parent,
		At: moment(m.At), Enabled: m.Facts.Enabled, Groups: some(m.Facts.Groups), Rights: some(m.Facts.Rights), Comment: m.Facts.Comment,
		Stale: stale(v, m.Server), Shown: document(m.Doc)}
	return out
}

// stale reports whether a server is unreachable, so that its known state may be outdated.
func stale(v *fsm.View, server string) bool {
	s, ok := v.Servers.Get(server)
	return !ok || !s.Reachable()
}

// serverObjectNoun defines the list of objects last seen on a SEP sesam server.
func serverObjectNoun() noun[sesamstate.RemoteObject, ServerObject] {
	return noun[sesamstate.RemoteObject, ServerObject]{
		name: "nodes/{node}/objects", right: access.DataRead, id: "listNodeObjects", says: "List the objects last seen on a SEP sesam server",
		table: func(v *fsm.View) fsm.Table[sesamstate.RemoteObject] { return v.RemoteObjects },
		meta:  remoteMeta,
		show:  showServerObject,
		sort:  "name",
		within: func(c *call) ([]listing.Condition[sesamstate.RemoteObject], error) {
			n, err := find(c.view.Nodes, "node", c.param("node"))
			if err != nil {
				return nil, err
			}
			if _, ok := c.view.Servers.Get(n.ID); !ok {
				return nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server", n.Name)
			}
			return listing.Only(listing.Filter[sesamstate.RemoteObject]{Index: "server", Has: func(m *sesamstate.RemoteObject, key string) bool { return m.Server == key }}, n.ID), nil
		},
		filters: []listing.Filter[sesamstate.RemoteObject]{
			{Name: "kind", Says: "Kind of object", Known: words(remote.ObjectKinds()), Index: "kind", Has: func(m *sesamstate.RemoteObject, key string) bool { return string(m.Kind) == key }},
			{Name: "status", Says: "Status of the object, with the cluster's status names", Has: func(m *sesamstate.RemoteObject, key string) bool { return m.State == key }},
			listing.YesNo("enabled", "Only enabled or only disabled objects", func(m *sesamstate.RemoteObject) bool { return m.Facts.Enabled }),
		},
		orders: []listing.Order[sesamstate.RemoteObject]{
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
