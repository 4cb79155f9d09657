package table

import (
	"iter"
	"reflect"
)

// Table holds the rows of one noun in the order of their ids, with indexes. A table that
// [Table.Snapshot] returned never changes.
//
// Table is an interface although it has only one implementation. Go compiles the methods of a
// generic struct again in every package that can reach it, once for each noun. That made each
// package that reads the state take ten seconds longer to compile.
type Table[T any] interface {
	Any

	// Meta returns the part of a row that all rows have.
	Meta(row *T) *Meta

	// Label returns the name under which people know a row, "" when rows have none.
	Label(row *T) string

	// Get finds a row by its id.
	Get(id string) (*T, bool)

	// Has reports whether there is a row with the id.
	Has(id string) bool

	// Find finds a row by its id or, failing that, by its name.
	Find(ref string) (*T, bool)

	// Named finds a row by its name. Rows of the table must have one.
	Named(name string) (*T, bool)

	// First returns the row with the lowest id, nil when the table is empty.
	First() *T

	// Last returns the row with the highest id, nil when the table is empty.
	Last() *T

	// All yields the rows in order of their ids.
	All() iter.Seq[*T]

	// After yields the rows whose id is greater than id, in order.
	After(id string) iter.Seq[*T]

	// By yields the rows that have key in the named index, in the order of their ids. It panics
	// when the table has no such index.
	By(index, key string) iter.Seq[*T]

	// Count returns the number of rows that have key in the named index without visiting them.
	Count(index, key string) int

	// Walk yields the rows in the order of the named index together with their keys. It begins
	// after from, or at the beginning when that is nil.
	Walk(index string, descending bool, from *Position) iter.Seq2[string, *T]

	// Since yields the rows that changed after an applied index, in the order of their change.
	Since(index uint64) iter.Seq[*T]

	// LastIndex returns the applied index of the last changed row.
	LastIndex() (last uint64)

	// Changes returns the rows that differ from an older snapshot, each with its old and its
	// new value: the old one is nil for a new row, the new one for a removed row.
	// The cost depends only on the number of changes.
	//
	// It returns false when the changes are not known, because a snapshot
	// was restored or too many rows were removed since.
	Changes(old Table[T]) (iter.Seq2[*T, *T], bool)

	// Matches reports whether the id, the name or another text of a row contains q, regardless
	// of case. q must be in lower case.
	Matches(row *T, q string) bool

	// Search yields the rows that match q, each once, in no particular order.
	Search(q string) iter.Seq[*T]

	// Set stores a row as it is and returns the one that it replaced.
	Set(row *T) (old *T)

	// Delete removes a row and returns it, nil when there is none with that id.
	Delete(id string) (old *T)

	// Snapshot returns the table as it is now, never to change again.
	Snapshot() Table[T]
}

// NewRow returns a pointer to an empty row for the type of a [Table].
func NewRow(table reflect.Type) any {
	first, _ := table.MethodByName("First")

	return reflect.New(first.Type.Out(0).Elem()).Interface()
}
