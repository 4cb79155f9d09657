package table

import (
	"slices"
)

// Any is a table with any type of row, for loops over all tables.
type Any interface {
	// Name is the plural of the noun, as in routes and topics.
	Name() string
	// IntroducedIn is the version of the stored formats that introduced the table.
	IntroducedIn() int
	// Len is the number of rows.
	Len() int
	// Sum identifies the rows of the table.
	Sum() Sum
	// Each calls do for each row, a pointer, in the order of their ids.
	Each(do func(row any) error) error
	// Lookup finds a row by its id or name.
	Lookup(ref string) (id, label string, ok bool)
	// Replace stores a row, a pointer, in place of the existing one with its id.
	Replace(row any) (undo func())
	// Remove deletes the row with an id, if there is one.
	Remove(id string)
	// Fork returns a writable copy.
	Fork() Any
	// Same reports whether both are the same snapshot.
	Same(other Any) bool
	// Touch marks the table as changed, so that the next snapshot takes a new copy.
	Touch()
	// SnapshotAfter returns a snapshot. Without a change since the last one, it returns that.
	SnapshotAfter(last Any) Any
	// AssignTo stores the table in a variable, given as a pointer to a [Table] of the same noun.
	AssignTo(variable any)

	// Verify compares everything that the table derives from its rows with the rows. It is for the tests of
	// package machine, which can't see inside a table.
	Verify() error

	read(rows int, next func() ([]byte, error)) error
	indexBuilders() []func()
}

func (t *store[R]) Each(do func(row any) error) error {
	for row := range t.All() {
		if err := do(row); err != nil {
			return err
		}
	}

	return nil
}

func (t *store[R]) Lookup(ref string) (id, label string, ok bool) {
	row, ok := t.Find(ref)
	if !ok {
		return "", "", false
	}
	return t.schema.Meta(row).ID, t.Label(row), true
}

func (t *store[R]) Replace(row any) (undo func()) {
	old := t.Set(row.(R))
	return func() { t.Set(old) }
}

func (t *store[R]) Remove(id string) { t.Delete(id) }

func (t *store[R]) fork() *store[R] {
	fork := t.copy()
	fork.removed = newRemovals()
	fork.texts.fullChunks = slices.Clip(t.texts.fullChunks)
	fork.texts.tail = slices.Clip(t.texts.tail)

	return fork
}

func (t *store[R]) Touch() { t.dirty = true }

// indexBuilders returns functions that build the missing indexes.
func (t *store[R]) indexBuilders() (build []func()) {
	for _, x := range t.indexes {
		if lazy, ok := x.(*lazyIndex[R]); ok {
			build = append(build, func() { lazy.waitBuilt() })
		}
	}

	return build
}
