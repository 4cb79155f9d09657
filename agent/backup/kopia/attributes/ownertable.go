package attributes

import "bcm/agent/backup/account"

// OwnerTable has the IDs that one host has for the names of a backup's owners. The readers of a
// divided restore use it in place of their own accounts, so all files get the same owners.
type OwnerTable struct {
	IDs map[account.Database]map[string]uint32 // without the unknown names
}

// find returns the ID of a name. A nil table asks this host.
func (t *OwnerTable) find(database account.Database, name string) (id uint32, found bool) {
	if t == nil {
		id, err := database.ID(name)
		return id, err == nil
	}

	id, found = t.IDs[database][name]
	return id, found
}

// Table looks up all owners of the backup on this host.
func (o *LocalOwners) Table() OwnerTable {
	if o == nil {
		return OwnerTable{}
	}

	return OwnerTable{IDs: map[account.Database]map[string]uint32{
		account.Users:  localIDs(account.Users, o.root.Users),
		account.Groups: localIDs(account.Groups, o.root.Groups),
	}}
}

func localIDs(database account.Database, names map[uint32]string) map[string]uint32 {
	ids := map[string]uint32{}
	for _, name := range names {
		if id, err := database.ID(name); err == nil {
			ids[name] = id
		}
	}

	return ids
}

// UseTable makes o take the IDs of another host. It must be called before any ID is needed.
func (o *LocalOwners) UseTable(table OwnerTable) {
	if o != nil {
		o.table = &table
	}
}

// AddUnknown adds names that another node needed, but didn't find in the table.
func (o *LocalOwners) AddUnknown(names []string) {
	if o == nil {
		return
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.unknown = append(o.unknown, names...)
}
