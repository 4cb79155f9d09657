package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// ACL is the access list of one object. Without a list, everybody who has the right through
// a group may use the object. With one, only the users and groups on it may, and everybody
// whose rank is at least [ACLExemptRank].
type ACL struct {
	table.Meta          // ID is noun/object
	Noun       string   `cbor:"noun"`   // of the object: clients, tasks, schedules or repositories
	Object     string   `cbor:"object"` // id
	UserIDs    []string `cbor:"users,omitempty"`
	GroupIDs   []string `cbor:"groups,omitempty"`

	// OnServers has the sorted ids of the servers' objects that it covers. Object is one of them, or the cluster's.
	OnServers []string `cbor:"on_servers,omitempty" since:"16"`
}

// ACLExemptRank is the lowest rank to which access lists don't apply.
const ACLExemptRank = 80

// ACLSchema describes the table and its indexes.
var ACLSchema = table.Define(table.Schema[ACL]{
	Name: "acls",
	Meta: func(a *ACL) *table.Meta { return &a.Meta },
	Indexes: []table.Index[ACL]{
		table.ByEach("covers", func(a *ACL, emit func(string)) {
			for _, id := range a.OnServers {
				emit(id)
			}
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*ACL) NewTable() table.Any { return table.New(ACLSchema) }

// ACLNouns returns the nouns whose objects may have an access list.
func ACLNouns() []string {
	return []string{
		ClientSchema.Name,
		TaskSchema.Name,
		ScheduleSchema.Name,
		RepositorySchema.Name,
	}
}

// Includes reports whether the list names a user or one of the groups, all by id.
func (a *ACL) Includes(user string, groups []string) bool {
	return slices.Contains(a.UserIDs, user) ||
		slices.ContainsFunc(groups, func(g string) bool { return slices.Contains(a.GroupIDs, g) })
}

// HasEntriesOf reports whether another list, which may be nil, names the same users and groups.
func (a *ACL) HasEntriesOf(other *ACL) bool {
	return other != nil && slices.Equal(a.UserIDs, other.UserIDs) && slices.Equal(a.GroupIDs, other.GroupIDs)
}
