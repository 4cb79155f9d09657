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
type Schema[T any] = RowSchema[*T]

// RowSchema is a [Schema] by the type of the pointers; see [typed].
type RowSchema[R any] struct {
	Name        string
	Meta        func(R) *Meta
	Label       func(R) *string       // the name under which people know a row; nil when rows have none
	Indexes     []RowIndex[R]         // besides ChangedIndex and, with a label, NameIndex
	Texts       func(R, func(string)) // texts that a search covers, besides id and label
	IDs         func(R, func(string)) // further ids that a search covers, like the row's own
	SearchIndex bool                  // keeps the texts in one block of memory; for tables with very many rows
	Intern      func(R, *Interner)    // shares strings that many rows have in common
	Since       int                   // version of the stored formats that introduced the table; zero is the first
	// the row without texts that may differ between program versions; nil when it has none
	Canonical func(R) R

	newRow func() R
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
	s.newRow = func() *T { return new(T) }
	s.addCommonIndexes()

	return &s
}

func (s *RowSchema[R]) addCommonIndexes() {
	common := []RowIndex[R]{ByNumber(ChangedIndex, func(r R) *uint64 { return &s.Meta(r).Index }, nil)}
	if s.Label != nil {
		common = append(common, ByText(NameIndex, s.Label, nil))
	}

	s.Indexes = append(common, s.Indexes...)
}
