package audit

import "bcm/fsm/table"

// Tombstone keeps the name of a removed node, client or task, to which other rows still refer.
type Tombstone struct {
	table.Meta        // ID is the noun and the id of the object, with a slash between them
	Object     Object `cbor:"object"`
}

// TombstoneSchema describes the table and its indexes.
var TombstoneSchema = table.Define(table.Schema[Tombstone]{
	Name:  "tombstones",
	Meta:  func(t *Tombstone) *table.Meta { return &t.Meta },
	Label: func(t *Tombstone) *string { return &t.Object.Name },
	Since: 6,
})

// NewTable returns an empty table for these rows.
func (*Tombstone) NewTable() table.Any { return table.New(TombstoneSchema) }

// NameOf returns the name of a row, also of a removed one, or else its id.
func NameOf[T any](removed table.Table[Tombstone], t table.Table[T], id string) string {
	if row, ok := t.Get(id); ok {
		return t.Label(row)
	}
	if row, ok := removed.Get(t.Name() + "/" + id); ok {
		return row.Object.Name
	}

	return id
}
