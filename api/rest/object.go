package rest

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
	"bcm/internal/advice"
	"bcm/internal/duration"
)

// Actor returns who did something, with the name of a node instead of its id.
func Actor(v *fsm.View, by string) string {
	if id, ok := CutActorKind(by, "node"); ok {
		return "node:" + model.NodeName(v, id)
	}
	return by
}

// CutActorKind returns the name in an actor such as node:NAME, and whether the actor is of the
// kind.
func CutActorKind(actor, kind string) (name string, ok bool) {
	if name, ok = strings.CutPrefix(actor, kind+":"); !ok {
		return "", false
	}
	return name, true
}

// Meta has the fields that all objects share.
type Meta struct {
	// Unique id that never changes
	ID string `json:"id"`

	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`

	// Index of the last change
	Index uint64 `json:"index"`
}

func (m Meta) meta() Meta   { return m }
func (m Meta) etag() string { return `"` + strconv.FormatUint(m.Index, 10) + `"` }

// MetaOf converts the fields that all rows share to their JSON type.
func MetaOf(m *table.Meta) Meta {
	return Meta{
		ID:        m.ID,
		CreatedAt: m.CreatedAt.Time(),
		UpdatedAt: m.UpdatedAt.Time(),
		Index:     m.Index,
	}
}

// NullIfEmpty converts a string for JSON; the empty string becomes null.
func NullIfEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// Strings converts a list of a string type to a list of strings.
func Strings[S ~string](list []S) []string {
	out := make([]string, 0, len(list))
	for _, s := range list {
		out = append(out, string(s))
	}
	return out
}

// Cast converts an optional field of a change to another string type.
func Cast[To, From ~string](p *From) *To {
	if p == nil {
		return nil
	}
	to := To(*p)
	return &to
}

// Origin says where an object comes from. Lists also show objects that were found on SEP sesam
// servers.
type Origin struct {
	// cluster, or the name of the SEP sesam server that has the object
	Origin string `json:"origin"`

	// For an object on a server: when this state was first seen
	SeenAt *time.Time `json:"seen_at,omitempty"`

	// Whether the server is unreachable, so that this is its last known state
	Stale bool `json:"stale,omitempty"`
}

// OriginOf returns the origin of the row with an id.
func OriginOf(v *fsm.View, id string) Origin {
	m, ok := v.RemoteObjects.Get(id)
	if !ok {
		return Origin{Origin: fsm.OriginCluster}
	}
	return RemoteOrigin(v, m.Server, m.UpdatedAt)
}

// RemoteOrigin returns the origin of an object that was found on a server.
func RemoteOrigin(v *fsm.View, server string, at table.Time) Origin {
	return Origin{
		Origin: model.NodeName(v, server),
		SeenAt: model.TimeOrNil(at),
		Stale:  IsStale(v, server),
	}
}

// FindRemote returns the object of a server that the path names by id, or nil if there is
// none. Users and groups, which lists show only once, can also be named by name, and so can
// clients that the cluster lacks.
func FindRemote[T any](
	c *Call,
	param string,
	kind fsm.RemoteKind,
	row func(v *fsm.View, m *fsm.RemoteObject) *T,
) *T {
	ref := c.PathParam(param)
	m, ok := c.View.RemoteObjects.Get(ref)
	if ok && m.Kind == kind {
		return row(c.View, m)
	}

	_, isOurClient := c.View.Clients.Find(ref)
	if kind == fsm.ServerUser || kind == fsm.ServerGroup || kind == fsm.ServerClient && !isOurClient {
		named := sesamsync.RemoteObjectsNamed(c.View.Tables, kind, ref)
		if kind != fsm.ServerClient && sesamsync.ObjectNamedLike(c.View.Tables, kind, ref) == "" {
			named = listing.Chain(named, model.Namesakes(c.View, kind, ref))
		}

		for m := range named {
			if r := row(c.View, m); r != nil {
				return r
			}
		}
	}

	return nil
}

// ExplainRemote returns an error if a request names an object that lists show, but only a server has.
func ExplainRemote(c *Call, kind fsm.RemoteKind, ref string) error {
	v := c.View
	_, isUser := v.Users.Find(ref)
	_, isGroup := v.Groups.Find(ref)
	isKnown := map[fsm.RemoteKind]bool{fsm.ServerUser: isUser, fsm.ServerGroup: isGroup}

	for m := range sesamsync.RemoteObjectsNamed(v.Tables, kind, ref) {
		if !isKnown[kind] {
			server := model.NodeName(v, m.Server)
			return fsm.Errorf(fsm.NotFound, "only the SEP sesam server %s has the %s %q; change it there, "+
				"or import it: bcm server mode %s managed --take-over", server, kind, ref, advice.Quote(server))
		}
	}

	return nil
}

// IsStale reports whether a server is unreachable, so that its known state may be outdated.
func IsStale(v *fsm.View, server string) bool {
	s, ok := v.Servers.Get(server)
	return !ok || !s.Reachable()
}

// These are the synchronisation statuses of SEP sesam servers and of their users.
const (
	SyncStandalone  = "standalone"
	SyncUnreachable = "unreachable"
	SyncFailing     = "failing"
	SyncRunning     = "syncing"
	SyncDrift       = "drift"
	SyncPartial     = "partial"
	SyncInStep      = "in-step"
)

// RemoteDocument parses the JSON of an object on a server. It returns an empty map for invalid
// JSON.
func RemoteDocument(doc []byte) map[string]any {
	var out map[string]any
	if json.Unmarshal(doc, &out) != nil {
		return map[string]any{}
	}
	return out
}

// ParseDuration parses a duration. It returns fallback for an empty string.
func ParseDuration(field, s string, fallback time.Duration) (time.Duration, error) {
	if s == "" {
		return fallback, nil
	}

	d, err := duration.Parse(s)
	if err != nil || d < 0 {
		return 0, Invalid(field, "%q is not a duration such as 90m, 24h or 7d", s)
	}

	return d, nil
}

// Kept answers the removal of an object that had to stay, because it has savesets on a SEP sesam server.
type Kept struct {
	// Says what was done instead
	Message string `json:"message"`
}

// Error lets a handler without a body return the answer.
func (k *Kept) Error() string { return k.Message }

// GetStatus returns the HTTP status for huma.
func (k *Kept) GetStatus() int { return http.StatusOK }
