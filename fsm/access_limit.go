package fsm

import (
	"iter"
	"maps"
	"slices"
)

// Limit narrows the rights of a group or an API token.
type Limit struct {
	Clients    *ClientSet `cbor:"clients,omitempty"`     // nil means all clients
	NoDownload bool       `cbor:"no_download,omitempty"` // backups:restore doesn't include downloads
}

// ClientSet selects clients: those that it names, and those that have all of its labels.
type ClientSet struct {
	IDs []string `cbor:"ids,omitempty"`
	// OnServers has the ids of clients of SEP sesam servers. Before format 16, it has their names.
	OnServers []string          `cbor:"on_servers,omitempty"`
	Labels    map[string]string `cbor:"labels,omitempty"`
}

// has reports whether the set has a client. A server's client has no id, and the entry of OnServers as its name.
func (s *ClientSet) has(c *Client) bool {
	if c.ID == "" {
		return slices.Contains(s.OnServers, c.Name)
	}

	labelled := len(s.Labels) > 0
	for key, want := range s.Labels {
		got, ok := c.Labels[key]
		labelled = labelled && ok && got == want
	}

	return labelled || slices.Contains(s.IDs, c.ID)
}

// Equal reports whether two sets select by the same rules. Either may be nil.
func (s *ClientSet) Equal(other *ClientSet) bool {
	if s == nil || other == nil {
		return s == other
	}

	return slices.Equal(s.IDs, other.IDs) && slices.Equal(s.OnServers, other.OnServers) &&
		maps.Equal(s.Labels, other.Labels)
}

// ClientRights returns the rights that can be limited to some clients. The others reach beyond a client:
// data:write, for example, runs commands as root on backup managers and changes labels.
func ClientRights() []Right {
	return append(readRights(), BackupsRun, BackupsRestore, BackupsDelete)
}

func readRights() []Right { return []Right{NodesRead, DataRead, BackupsRead, ClusterRead, EventsRead} }

// AccountRights returns the rights with which a limited token could get more than it has.
func AccountRights() []Right { return []Right{UsersWrite, GroupsWrite, TokensWrite, ClusterWrite} }

// Scope is the clients for which somebody has a right. A client must be in one set of each element, so
// nil means all clients.
type Scope [][]*ClientSet

func (s Scope) has(c *Client) bool {
	for _, sets := range s {
		if !slices.ContainsFunc(sets, func(set *ClientSet) bool { return set.has(c) }) {
			return false
		}
	}

	return true
}

// unknownClient is the guard of data that may belong to any client.
var unknownClient = ObjectRef{Noun: "clients"}

// serverClientNoun is the noun of the guard that has the name of servers' clients as its id.
const serverClientNoun = "server-clients"

// InScope reports whether the objects that guard some data all belong to clients of a scope.
func (t *Tables) InScope(s Scope, guards ...ObjectRef) bool {
	return s == nil || !slices.ContainsFunc(guards, func(o ObjectRef) bool { return !t.objectInScope(s, o) })
}

func (t *Tables) objectInScope(s Scope, o ObjectRef) bool {
	switch o.Noun {
	case t.Clients.Name():
		if c, ok := t.Clients.Get(o.ID); ok {
			return s.has(c)
		}
		if IsRemoteID(o.ID) {
			return s.has(&Client{Name: o.ID})
		}

		var removed Client
		removed.ID = o.ID

		return s.has(&removed)
	case serverClientNoun:
		own, ok := t.Clients.Named(o.ID)
		return ok && s.has(own) || s.has(&Client{Name: o.ID})
	case t.Repositories.Name():
		return slices.ContainsFunc(slices.Collect(t.Clients.By("repository", t.WholeRepository(o.ID))), s.has)
	case t.Schedules.Name():
		for task := range t.Tasks.By("schedule", o.ID) {
			if t.InScope(s, ObjectRef{Noun: t.Clients.Name(), ID: task.Client}) {
				return true
			}
		}

		return false
	}

	return true // the guards of a task include its client
}

// tasksOutside yields the tasks that backup managers read for the clients outside of a scope.
func (t *Tables) tasksOutside(s Scope) iter.Seq[*Task] {
	return func(yield func(*Task) bool) {
		for task := range t.Tasks.All() {
			c, ok := t.Clients.Get(task.Client)
			hasNoAgent := ok && c.Node == ""
			if hasNoAgent && !s.has(c) && !yield(task) {
				return
			}
		}
	}
}

// HasLimitedUsers reports whether a group or an API token is limited to some clients, among them this one.
func (t *Tables) HasLimitedUsers(client string) bool {
	c, ok := t.Clients.Get(client)
	covers := func(l Limit) bool { return ok && l.Clients != nil && l.Clients.has(c) }

	for g := range t.Groups.All() {
		if covers(g.Limit) {
			return true
		}
	}

	for token := range t.Tokens.By("kind", string(APIToken)) {
		if !token.Revoked && covers(token.Limit) {
			return true
		}
	}

	return false
}
