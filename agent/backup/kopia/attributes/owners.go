package attributes

import (
	"maps"
	"slices"
	"sync"

	"bcm/agent/backup/account"
)

// Root contains the attributes that are stored in the root directory of a snapshot: its own and
// the names of all owners in the snapshot.
type Root struct {
	Attributes
	Users  map[uint32]string `json:"users,omitempty"`
	Groups map[uint32]string `json:"groups,omitempty"`

	// Parents are the directories above the source paths, by their paths on the client.
	Parents map[string]Parent `json:"parents,omitempty"`
	// Coverage is nil in snapshots of older versions.
	Coverage *Coverage `json:"coverage,omitempty"`
}

// Owners collects the owners of the files of a source. It is safe for concurrent use.
type Owners struct {
	mu            sync.Mutex
	users, groups nameCache
}

// Add records a file's user and group, and those in its access control lists.
func (o *Owners) Add(uid, gid uint32, xattrs map[string][]byte) {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.users.add(uid)
	o.groups.add(gid)

	for _, name := range []string{AccessACL, DefaultACL} {
		mapACLIDs(xattrs[name], func(group bool, id uint32) uint32 {
			if group {
				o.groups.add(id)
			} else {
				o.users.add(id)
			}

			return id
		})
	}
}

// nameCache collects IDs and looks up their names together, because a lookup may start a process.
type nameCache struct {
	names   map[uint32]string // empty for IDs without a name
	pending []uint32          // not looked up yet
}

func (c *nameCache) add(id uint32) {
	if c.names == nil {
		c.names = map[uint32]string{}
	}

	if _, ok := c.names[id]; !ok {
		c.names[id] = ""
		c.pending = append(c.pending, id)
	}
}

// resolve returns the names of all IDs that have one.
func (c *nameCache) resolve(database account.Database) map[uint32]string {
	maps.Copy(c.names, database.Names(c.pending))
	c.pending = nil

	known := maps.Clone(c.names)
	maps.DeleteFunc(known, func(_ uint32, name string) bool { return name == "" })
	return known
}

// Root returns the attributes of a root directory together with the names of all owners.
func (o *Owners) Root(a Attributes) Root {
	o.mu.Lock()
	defer o.mu.Unlock()
	return Root{
		Attributes: a,
		Users:      o.users.resolve(account.Users),
		Groups:     o.groups.resolve(account.Groups),
	}
}

// LocalOwners converts the user and group IDs of a backup to those with the same names on this
// host. IDs without a name on either host stay the same, and so do all IDs if it is nil.
type LocalOwners struct {
	root     Root
	mu       sync.Mutex
	localIDs map[ownerID]int
	unknown  []string
	table    *OwnerTable // nil to look the names up on this host
}

// ownerID is a user or a group of a backup.
type ownerID struct {
	database account.Database
	id       uint32
}

// NewLocalOwners returns the owners for a snapshot with the given root attributes.
func NewLocalOwners(root Root) *LocalOwners {
	return &LocalOwners{root: root, localIDs: map[ownerID]int{}}
}

// IDs returns the IDs on this host of a user and a group in the backup.
func (o *LocalOwners) IDs(user, group uint32) (uid, gid int) { return o.user(user), o.group(group) }

func (o *LocalOwners) user(id uint32) int {
	if o == nil {
		return int(id)
	}
	return o.lookUp(account.Users, o.root.Users[id], id)
}

func (o *LocalOwners) group(id uint32) int {
	if o == nil {
		return int(id)
	}
	return o.lookUp(account.Groups, o.root.Groups[id], id)
}

// lookUp returns the ID of a name on this host, or the original ID if there is none.
func (o *LocalOwners) lookUp(database account.Database, name string, original uint32) int {
	if name == "" {
		return int(original)
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	if id, ok := o.localIDs[ownerID{database, original}]; ok {
		return id
	}

	id, found := o.table.find(database, name)
	if !found {
		id = original
		o.unknown = append(o.unknown, name)
	}

	o.localIDs[ownerID{database, original}] = int(id)
	return int(id)
}

// Unknown returns the names that were needed, but not found on this host.
func (o *LocalOwners) Unknown() []string {
	if o == nil {
		return nil
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(o.unknown)))
}
