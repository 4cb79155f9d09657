package catalog

import (
	"bcm/fsm/table"
	"bcm/fsm/usage"
)

// Usage is the space that a repository takes on a storage, even after it has moved away.
type Usage struct {
	table.Meta // ID is made by [RepositoryCopyID]
	usage.Copy
}

// UsageSchema describes the table and its indexes.
var UsageSchema = table.Define(table.Schema[Usage]{
	Name:  "usages",
	Meta:  func(u *Usage) *table.Meta { return &u.Meta },
	Since: usage.Since,
	Indexes: []table.Index[Usage]{
		table.ByText("repository", func(u *Usage) *string { return &u.Repository }, nil),
		table.ByText("storage", func(u *Usage) *string { return &u.Storage }, nil),
		table.ByText("old", func(u *Usage) *string { return &u.Storage }, func(u *Usage) bool { return u.Old }),
		table.ByText("due", func(u *Usage) *string { return &u.Storage }, (*Usage).DueForDeletion),
	},
	Intern: func(u *Usage, p *table.Interner) { p.Text(&u.Repository, &u.Storage) },
})

// NewTable returns an empty table for these rows.
func (*Usage) NewTable() table.Any { return table.New(UsageSchema) }
