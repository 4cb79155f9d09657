package contents

import (
	"strings"

	"bcm/agent/storage/blob"
)

// difference is how the listing of a target differs from that of a source.
type difference struct {
	mine, theirs []blob.Info

	missing   []blob.Info // only the source lists them
	extra     []blob.Info // only the target lists them
	repairs   []blob.Info // lost on the target, and stored on the source
	differing []blob.Info
	lacking   int // blobs that the source has lost and the target doesn't have
}

// compare walks two sorted listings.
func compare(mine, theirs []blob.Info) *difference {
	d := &difference{mine: mine, theirs: theirs}
	for len(mine)+len(theirs) > 0 {
		switch {
		case len(theirs) == 0 || len(mine) > 0 && mine[0].Name < theirs[0].Name:
			d.addExtra(mine[0])
			mine = mine[1:]
		case len(mine) == 0 || mine[0].Name != theirs[0].Name:
			d.addMissing(theirs[0])
			theirs = theirs[1:]
		default:
			d.addCommon(mine[0], theirs[0])
			mine, theirs = mine[1:], theirs[1:]
		}
	}

	return d
}

func (d *difference) addExtra(b blob.Info) {
	staysForEver := !b.Lost && strings.HasPrefix(b.Name, "kopia.") // all reading depends on these
	if !staysForEver && !blob.IsSessionMarker(b.Name) {
		d.extra = append(d.extra, b)
	}
}

func (d *difference) addMissing(b blob.Info) {
	if b.Lost {
		d.lacking++
	}
	if !blob.IsSessionMarker(b.Name) {
		d.missing = append(d.missing, b)
	}
}

func (d *difference) addCommon(mine, theirs blob.Info) {
	switch {
	case mine.Lost && theirs.Lost:
		d.lacking++
	case mine.Lost:
		d.repairs = append(d.repairs, theirs)
	case theirs.Lost || blob.IsSessionMarker(mine.Name):
	case mine.Size != theirs.Size || !mine.Created.Equal(theirs.Created):
		d.differing = append(d.differing, theirs)
	}
}

func filter(all []blob.Info, keep func(blob.Info) bool) (kept []blob.Info) {
	for _, b := range all {
		if keep(b) {
			kept = append(kept, b)
		}
	}

	return kept
}

func isStored(b blob.Info) bool { return !b.Lost }

// kind is what a blob holds.
type kind string

const (
	data      kind = "data"
	directory kind = "directory"
	index     kind = "index"
)

func kindOf(b blob.Info) kind {
	switch b.Name[0] {
	case 'p':
		return data
	case 'q':
		return directory
	case 'x', 'n', 'm':
		return index
	}

	return ""
}

// IsData reports whether a blob has the contents of files.
func IsData(b blob.Info) bool { return kindOf(b) == data }

// IsPack reports whether a blob has the contents of files or directories.
func IsPack(b blob.Info) bool { return kindOf(b) == data || kindOf(b) == directory }

// IsNeeded reports whether backups may be lost with a blob.
func IsNeeded(b blob.Info) bool { return kindOf(b) != "" }
