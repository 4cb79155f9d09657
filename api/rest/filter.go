package rest

import (
	"slices"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// ByNode returns a filter by the id or name of a node. It also finds rows that refer to a removed
// node.
func ByNode[T any](index string, has func(row *T, key string) bool) listing.Filter[T] {
	return listing.Filter[T]{
		Name:    "node",
		Summary: "Id or name of the node",
		Index:   index,
		Has:     has,
		IDs:     func(v *fsm.View, value string) []string { return model.MatchedIDs(v, v.Nodes, value) },
		Key: func(_ *fsm.View, value string) (string, error) {
			return "", Unknown("node", "node", value)
		},
	}
}

// ByClient returns a filter by the id or name of a client. It also finds rows that refer to a
// removed client.
func ByClient[T any](index string, has func(row *T, key string) bool) listing.Filter[T] {
	return listing.Filter[T]{
		Name:        "client",
		Summary:     "Id or name of the client",
		Index:       index,
		KeyedByName: true,
		Has:         has,
		IDs:         func(v *fsm.View, value string) []string { return model.MatchedIDs(v, v.Clients, value) },
		Key: func(v *fsm.View, value string) (string, error) {
			if v.Backups.Count("client", value) > 0 || model.HasForeign(v, fsm.ServerClient, value) {
				return value, nil
			}
			return "", Unknown("client", "client", value)
		},
	}
}

// ByTask returns a filter by the id or name of a task. It also finds rows that refer to a removed
// task.
func ByTask[T any](index string, has func(row *T, key string) bool) listing.Filter[T] {
	return listing.Filter[T]{
		Name:        "task",
		Summary:     "Id or name of the task",
		Index:       index,
		KeyedByName: true,
		Has:         has,
		IDs:         func(v *fsm.View, value string) []string { return model.MatchedIDs(v, v.Tasks, value) },
		Key: func(v *fsm.View, value string) (string, error) {
			if v.Backups.Count("task", value) > 0 || model.HasForeign(v, fsm.ServerTask, value) {
				return value, nil
			}
			return "", Unknown("task", "task", value)
		},
	}
}

// WithQualified lets a filter take a server's object as SERVER/NAME. Its key is then that object's id.
func WithQualified[T any](f listing.Filter[T], kind fsm.RemoteKind) listing.Filter[T] {
	ownIDs := f.IDs
	f.IDs = func(v *fsm.View, ref string) []string {
		if m := model.FindQualified(v, kind, ref); m != nil {
			return []string{m.ID}
		}
		return ownIDs(v, ref)
	}

	return f
}

// ByLabel returns a filter by the labels that a row has or inherits.
func ByLabel[T any](labels func(v *fsm.View, row *T) map[string]string) listing.Filter[T] {
	return listing.Filter[T]{
		Name:      "label",
		Summary:   model.LabelSummary,
		Groups:    model.GroupLabels,
		HasInView: func(v *fsm.View, row *T, key string) bool { return model.HasLabel(labels(v, row), key) },
	}
}

// SeverityRank returns the rank of a status in a list that begins with the most severe one. Unknown
// statuses come last.
func SeverityRank[S ~string](order []S, state S) int64 {
	if i := slices.Index(order, state); i >= 0 {
		return int64(i)
	}
	return int64(len(order))
}

// ByOrigin returns the filter for the origin of rows.
func ByOrigin[T any](meta func(*T) *table.Meta) listing.Filter[T] {
	return ByServer(func(row *T) string { return model.ServerOf(meta(row).ID) })
}

// ByServer is [ByOrigin] for rows whose id does not contain the server. The function serverOf
// returns the server's id, or "" for an object of the cluster.
func ByServer[T any](serverOf func(*T) string) listing.Filter[T] {
	return listing.Filter[T]{
		Name:    listing.OriginFilter,
		Summary: originSummary,
		Key:     originKey,
		Has:     func(row *T, key string) bool { return serverOf(row) == key },
	}
}

const originSummary = "Origin: cluster, or the id or name of a SEP sesam server"

// originKey returns the id of the server that an origin names, or "" for the cluster.
func originKey(v *fsm.View, value string) (string, error) {
	if value == fsm.OriginCluster {
		return "", nil
	}

	if n, ok := v.Nodes.Find(value); ok {
		if _, ok := v.Servers.Get(n.ID); ok {
			return n.ID, nil
		}
	}

	return "", Invalid("origin", "%q is neither cluster nor a SEP sesam server", value)
}

// Origins returns the ids of the servers that the parameter origin names, and "" for the cluster.
func (c *Call) Origins() (ids []string, _ error) {
	for _, value := range c.Query[listing.OriginFilter] {
		id, err := originKey(c.View, value)
		if err != nil {
			return nil, err
		}

		ids = append(ids, id)
	}

	return ids, nil
}

// BoolOrder returns a sort key that puts false before true.
func BoolOrder(b bool) int64 {
	if b {
		return 1
	}
	return 0
}
