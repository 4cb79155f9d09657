package source

import (
	"regexp"
	"slices"

	"bcm/agent/backup/kopia/tree"
)

// A change of one byte stores its whole chunk again. Most files are replaced as a whole, so large chunks
// keep the index small at no cost. Dumps, databases and disk images change in a few places, and get small
// chunks.

const (
	// fineSplitter makes 16 times as many chunks as the splitter of the repository.
	fineSplitter = "DYNAMIC-256K-BUZHASH"
	// minFineSize is the size up to which a file is one chunk anyway.
	minFineSize = 128 << 10

	blockSize    = 4096
	minImageSize = 32 << 20

	maxLinkSplitters = 100_000 // limits the memory
)

// Patterns for the names of files.
const (
	imageEndings    = `img|raw|qcow2?|qed|vmdk|vdi|a?vhdx?|hdd|dsk|dd`
	dumpEndings     = `sql|dump|dmp|bak|bson|ldif|tar|mbox`
	databaseEndings = `sqlite3?|db3?|ibd|mdf|ndf|dbf|fdb|accdb|mdb|edb|pst|ost|nsf`
	imageNames      = `^(disk|image)$|(^|[-_.])disk[-_.]?\d+$`
)

// changesInPlace matches the names of disk images, of dumps and other plain archives, and of databases.
var changesInPlace = regexp.MustCompile(
	`(?i)\.(` + imageEndings + `|` + dumpEndings + `|` + databaseEndings + `)$|^ibdata\d+$|` + imageNames)

// consistsOfBlocks reports whether a size suggests an image or a database, whatever its name. Only one in
// 4,096 other large files has such a size.
func consistsOfBlocks(size int64) bool { return size >= minImageSize && size%blockSize == 0 }

// chooseSplitter returns the name of the splitter for a file, or "" for that of the repository. versions are
// its entries in earlier snapshots, and unchanged is the one that it still equals, if any.
func (s *reader) chooseSplitter(f *fileNode, versions []*tree.Entry, unchanged *tree.Entry) string {
	// A new link, owner or mode leaves the content as it is, and equal content must get the same object ID.
	for _, e := range versions {
		if unchanged == nil && e.FileSize == f.size && e.Modified().Equal(f.modified) {
			unchanged = e
		}
	}

	splitter := splitterFor(f, versions, unchanged)
	if f.stat.Nlink < 2 || f.size <= minFineSize {
		return splitter
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	// The names of a file follow the first one, so that it is stored once.
	first, known := s.linkSplitters[inodeOf(&f.stat)]
	if known && unchanged == nil {
		return first
	}

	if len(s.linkSplitters) < maxLinkSplitters {
		s.linkSplitters[inodeOf(&f.stat)] = splitter
	}

	return splitter
}

// splitterFor returns the splitter that suits one name of a file.
func splitterFor(f *fileNode, versions []*tree.Entry, unchanged *tree.Entry) string {
	// Another splitter stores the whole file again, so a single new size doesn't change it.
	wasFine := func(e *tree.Entry) bool { return e.Attributes.Splitter == fineSplitter }
	wasUneven := func(e *tree.Entry) bool { return e.FileSize%blockSize != 0 }

	switch {
	case unchanged != nil:
		return unchanged.Attributes.Splitter
	case f.size > minFineSize && (changesInPlace.MatchString(f.diskName) || slices.ContainsFunc(versions, wasFine)),
		consistsOfBlocks(f.size) && !slices.ContainsFunc(versions, wasUneven):
		return fineSplitter
	}

	return ""
}
