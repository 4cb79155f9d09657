package table

// Meta is what every row has. Package fsm sets it when a row is stored; commands set
// only ID.
type Meta struct {
	ID        string `cbor:"id"`
	CreatedAt Time   `cbor:"created_at"`
	UpdatedAt Time   `cbor:"updated_at"`
	Index     uint64 `cbor:"index"` // applied index of the last change
}

// Schema describes a type of row, called a noun, and the indexes of its table.
type Schema[T any] struct {
	Name        string
	Meta        func(*T) *Meta
	Label       func(*T) *string       // the name under which people know a row; nil when rows have none
	Indexes     []Index[T]             // besides ChangedIndex and, with a label, NameIndex
	Texts       func(*T, func(string)) // texts that a search covers, besides id and label
	SearchIndex bool                   // keeps the texts in one block of memory; for tables with very many rows
	Intern      func(*T, *Interner)    // shares strings that many rows have in common
	Since       int                    // version of the stored formats that introduced the table; zero is the first
	// the row without texts that may differ between program versions; nil when it has none
	Canonical func(*T) *T
}

// Names of indexes that every table has.
const (
	NameIndex    = "name"    // by label
	ChangedIndex = "changed" // by the applied index of the last change, oldest first
	CreatedIndex = "created" // by time of creation, oldest first
)

// SortedIndex orders rows by label regardless of case. Tables that are shown as long
// lists have it.
const SortedIndex = "sorted"

// Define completes a schema with the indexes that all tables have.
func Define[T any](s Schema[T]) *Schema[T] {
	common := []Index[T]{ByNumber(ChangedIndex, func(r *T) *uint64 { return &s.Meta(r).Index }, nil)}
	if s.Label != nil {
		common = append(common, ByText(NameIndex, s.Label, nil))
	}

	s.Indexes = append(common, s.Indexes...)
	return &s
}
