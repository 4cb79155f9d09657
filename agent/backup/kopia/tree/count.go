package tree

// maxCountedSubdirectories is the number of subdirectories that [Listing.Count] reads at most.
const maxCountedSubdirectories = 200_000

// Count returns the number of entries. It is an estimate if more than 200,000 of them are
// directories.
func (l *Listing) Count() (int64, error) {
	if l.large == nil {
		return int64(len(l.small.Entries)), nil
	}

	// The summary counts everything below the directory, and so do those of the subdirectories.
	files, others, _ := l.large.dir.TreeSize()
	count := files + others - 1
	read := 0

	for e, err := range l.subdirectories() {
		if err != nil {
			return 0, err
		}

		if read++; read > maxCountedSubdirectories {
			count, err := l.large.estimateCount(e.Name)
			return count, l.large.wrap(err)
		}

		files, others, _ := e.TreeSize()
		count -= files + others - 1
	}

	return count, nil
}

// estimateCount extrapolates the number of entries from the length of the counted subdirectories.
// next is the name of the subdirectory after them.
func (d *largeDirectory) estimateCount(next string) (int64, error) {
	middle, err := d.subdirectoriesEnd()
	if err != nil {
		return 0, err
	}

	counted, err := d.search(firstPosition, middle, func(e *Entry) bool { return e.Name >= next })
	return maxCountedSubdirectories * d.end / max(counted, 1), err
}
