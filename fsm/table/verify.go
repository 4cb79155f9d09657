package table

import (
	"fmt"
	"strings"
)

func (t *store[R]) Verify() error {
	fresh := newStore(t.schema)
	for row := range t.All() {
		fresh.Set(row)
	}

	if fresh.sum != t.sum {
		return fmt.Errorf("%s: the sum does not match the rows", t.Name())
	}

	for i, x := range t.schema.Indexes {
		if err := t.verifyIndex(x.name, entries(fresh.indexes[i]), entries(t.indexes[i])); err != nil {
			return err
		}
	}

	for row := range t.All() {
		found := false
		for r := range t.Search(strings.ToUpper(t.schema.Meta(row).ID)) {
			found = found || any(r) == any(row)
		}

		if !found {
			return fmt.Errorf("%s: a search does not find %s by its id", t.Name(), t.schema.Meta(row).ID)
		}
	}

	return nil
}

func (t *store[R]) verifyIndex(name string, want, got []entry) error {
	if len(want) != len(got) {
		return fmt.Errorf("%s: index %s has %d rows, not %d", t.Name(), name, len(got), len(want))
	}

	counts := make(map[string]int)
	for i := range want {
		if want[i] != got[i] {
			return fmt.Errorf("%s: index %s has another row at %d", t.Name(), name, i)
		}
		counts[got[i].key]++
	}

	for key, n := range counts {
		if c := t.Count(name, key); c != n {
			return fmt.Errorf("%s: index %s counts %d rows under %q, not %d", t.Name(), name, c, key, n)
		}
	}

	return nil
}

// entry is a row in an index.
type entry struct {
	key string
	row any
}

func entries[R any](x sortedRows[R]) (all []entry) {
	x.walk(false, nil, func(key string, row R) bool {
		all = append(all, entry{key, row})
		return true
	})
	return all
}
