package api

import (
	"strconv"
	"time"

	"bcm/api/model"
	"bcm/api/naming"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/sesamstate"
	"bcm/fsm/sesamsync"
)

// Meta has the fields that all objects share.
type Meta struct {
	ID        string    `json:"id" doc:"Unique id that never changes"`
	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
	Index     uint64    `json:"index" doc:"Index of the last change"`
}

func (m Meta) meta() Meta   { return m }
func (m Meta) etag() string { return `"` + strconv.FormatUint(m.Index, 10) + `"` }

func metaOf(m *fsm.Meta) Meta {
	return Meta{ID: m.ID, CreatedAt: m.CreatedAt.Time(), UpdatedAt: m.UpdatedAt.Time(), Index: m.Index}
}

// moment converts a time for JSON; the zero time becomes null.
func moment(t fsm.Time) *time.Time {
	return model.Moment(t)
}

// text converts a string for JSON; the empty string becomes null.
func text(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// some returns the list, or an empty one for nil, so that JSON never has null.
func some[T any](list []T) []T {
	return model.List(list)
}

// labelsOf returns the labels, or an empty map for nil, so that JSON never has null.
func labelsOf(m map[string]string) map[string]string {
	return model.Labels(m)
}

// words converts a list of a string type to a list of strings.
func words[S ~string](list []S) []string {
	out := make([]string, 0, len(list))
	for _, s := range list {
		out = append(out, string(s))
	}
	return out
}

// cast converts an optional field of a change to another string type.
func cast[To, From ~string](p *From) *To {
	if p == nil {
		return nil
	}
	to := To(*p)
	return &to
}

// Origin says where an object comes from. Lists also show objects that were found on SEP sesam
// servers; see package foreign.
type Origin struct {
	Origin string     `json:"origin" doc:"cluster, or the name of the SEP sesam server that has the object"`
	SeenAt *time.Time `json:"seen_at,omitempty" doc:"For an object on a server: when this state was first seen"`
	Stale  bool       `json:"stale,omitempty" doc:"Whether the server is unreachable, so that this is its last known state"`
}

// originOf returns the origin of the row with an id.
func originOf(v *fsm.View, id string) Origin {
	m, ok := v.RemoteObjects.Get(id)
	if !ok {
		return Origin{Origin: access.OriginCluster}
	}
	return seenOn(v, m.Server, m.UpdatedAt)
}

// seenOn returns the origin of an object that was found on a server.
func seenOn(v *fsm.View, server string, at fsm.Time) Origin {
	return Origin{Origin: naming.Node(v, server), SeenAt: moment(at), Stale: stale(v, server)}
}

// seenOnServer returns the object of a server that the path names by id, or nil if there is
// none. Users and groups, which lists show only once, can also be named by name.
func seenOnServer[T any](c *call, param string, kind fsm.RemoteKind, row func(v *fsm.View, m *sesamstate.RemoteObject) *T) *T {
	ref := c.param(param)
	if m, ok := c.view.RemoteObjects.Get(ref); ok && m.Kind == kind {
		return row(c.view, m)
	}
	if kind == fsm.ServerUser || kind == fsm.ServerGroup {
		for m := range sesamsync.RemoteObjectsNamed(c.view.Tables, kind, ref) {
			return row(c.view, m)
		}
	}
	return nil
}
