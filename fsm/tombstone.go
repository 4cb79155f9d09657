package fsm

import "bcm/fsm/table"

// Tombstone keeps the name of a removed node, client or task, to which other rows still refer.
type Tombstone struct {
	Meta          // ID is the noun and the id of the object, with a slash between them
	Object Object `cbor:"object"`
}

var tombstones = table.Define(table.Schema[Tombstone]{
	Name:  "tombstones",
	Meta:  func(t *Tombstone) *Meta { return &t.Meta },
	Label: func(t *Tombstone) *string { return &t.Object.Name },
	Since: 6,
})

func (*Tombstone) define() (schema table.AnySchema, commands []kind) { return tombstones, nil }

// NameOf returns the name of a row, also of a removed one, or else its id.
func NameOf[T any](removed Table[Tombstone], t Table[T], id string) string {
	if row, ok := t.Get(id); ok {
		return t.Label(row)
	}
	if row, ok := removed.Get(t.Name() + "/" + id); ok {
		return row.Object.Name
	}
	return id
}

// keepName writes a tombstone for a removed node, and for a removed client or task with backups.
func (tx *Tx) keepName(o Object) {
	needed := false
	switch o.Noun {
	case nodes.Name:
		needed = !tx.Nodes.Has(o.ID)
	case clients.Name:
		needed = !tx.Clients.Has(o.ID) && tx.Backups.Count("client", o.ID) > 0
	case tasks.Name:
		needed = !tx.Tasks.Has(o.ID) && tx.Backups.Count("task", o.ID) > 0
	}
	if needed && tx.Version() >= tombstones.Since {
		put(tx, tx.Tombstones, &Tombstone{Meta{ID: o.Noun + "/" + o.ID}, o})
	}
}

// recoverNames takes the names of objects that older versions have removed from the audit trail.
func (tx *Tx) recoverNames() {
	for e := range tx.Events.All() {
		if e.Result == "" && e.Object.Name != "" {
			tx.keepName(e.Object)
		}
	}
}
