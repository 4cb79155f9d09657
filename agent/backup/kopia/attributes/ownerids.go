package attributes

import (
	"maps"
	"slices"
)

// IDs returns the recorded users and groups, sorted. It doesn't look up their names.
func (o *Owners) IDs() (users, groups []uint32) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.users.names)), slices.Sorted(maps.Keys(o.groups.names))
}

// AddIDs records users and groups that another node has found.
func (o *Owners) AddIDs(users, groups []uint32) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, id := range users {
		o.users.add(id)
	}
	for _, id := range groups {
		o.groups.add(id)
	}
}
