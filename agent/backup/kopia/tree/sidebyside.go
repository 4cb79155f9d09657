package tree

import "iter"

// NoEntries is the listing of a directory that doesn't exist.
func NoEntries(func(*Entry, error) bool) {}

// SideBySide visits the entries of two listings in the order of their names. One argument is nil if only the other
// listing has that name.
func SideBySide(older, newer iter.Seq2[*Entry, error], visit func(older, newer *Entry) error) error {
	next, stop := iter.Pull2(older)
	defer stop()

	old, err, _ := next()

	// catchUp visits the older entries up to a name, or all if it is "", and returns the one with that name.
	catchUp := func(name string) (same *Entry) {
		for err == nil && old != nil && same == nil && (name == "" || old.Name <= name) {
			if old.Name == name {
				same = old
			} else if err = visit(old, nil); err != nil {
				return nil
			}

			old, err, _ = next()
		}

		return same
	}

	for entry, failure := range newer {
		if failure != nil {
			return failure
		}

		same := catchUp(entry.Name)
		if err != nil {
			return err
		}
		if err := visit(same, entry); err != nil {
			return err
		}
	}

	catchUp("")
	return err
}
