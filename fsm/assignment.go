package fsm

import "bcm/fsm/table"

// Assignment lists the nodes that are responsible for a client's data.
type Assignment struct {
	table.Meta          // ID is that of the client
	Managers   []string `cbor:"managers"` // backup managers, the preferred first
	Storages   []string `cbor:"storages"` // storage nodes: the primary, then those with copies

	// Server is the SEP sesam server to which the cluster forwards the requests that the client
	// sends, "" when none was assigned.
	Server string `cbor:"server,omitempty"`
}

// AssignmentSchema describes the table and its indexes.
var AssignmentSchema = table.Define(table.Schema[Assignment]{
	Name: "assignments",
	Meta: func(a *Assignment) *table.Meta { return &a.Meta },
	Indexes: []table.Index[Assignment]{
		table.ByEach("node", func(a *Assignment, emit func(string)) {
			for _, n := range a.Managers {
				emit(n)
			}

			for _, n := range a.Storages {
				emit(n)
			}

			if a.Server != "" {
				emit(a.Server)
			}
		}),
		table.ByText("server", func(a *Assignment) *string { return &a.Server }, func(a *Assignment) bool {
			return a.Server != ""
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*Assignment) NewTable() table.Any { return table.New(AssignmentSchema) }
