package tree

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kopia/kopia/snapshot"
)

// largeObjectBytes is the length above which a directory object isn't decoded as a whole. It
// corresponds to about 5,000 entries.
const largeObjectBytes = 1 << 20

// The fixed parts of a directory object. None of them can occur inside a string, because quotation
// marks are escaped there.
const (
	directoryHead = `{"stream":"` + StreamType + `","entries":[`
	entriesEnd    = `],"summary":`
)

// entrySeparators are the texts between two entries, with the beginning of the second one.
var entrySeparators = [][]byte{[]byte(`},{"bcm":`), []byte(`},{"name":`)}

// scanBytes is how much text is read at once.
const scanBytes = 16 << 10

var errUnsorted = errors.New("its entries are not sorted")

// largeDirectory is a directory object that is read piece by piece. It relies on kopia's order:
// first the subdirectories by name, then all other entries by name.
//
// A position is the offset at which an entry begins, or the field end.
type largeDirectory struct {
	*objectReader
	end     int64  // the position after the last entry, as if a comma followed it
	trailer []byte // the text from the summary on
}

// firstPosition is the position of the first entry.
const firstPosition = int64(len(directoryHead))

// asLarge returns nil if a directory has to be decoded as a whole: it is small, or another program
// has formatted it differently.
func asLarge(r *objectReader, length int64) (*largeDirectory, error) {
	if length <= largeObjectBytes {
		return nil, nil
	}

	head, err := r.read(0, firstPosition+1)
	if err != nil || string(head) != directoryHead+"{" {
		return nil, err
	}

	for size := int64(scanBytes); ; size *= 4 {
		from := max(length-size, 0)
		tail, err := r.read(from, length)
		if err != nil {
			return nil, err
		}

		if i := bytes.Index(tail, []byte(entriesEnd)); i >= 0 {
			return &largeDirectory{r, from + int64(i) + 1, tail[i+len("],"):]}, nil
		}
		if from == 0 {
			return nil, nil
		}
	}
}

// positionAfter returns the first position that is not less than an offset.
func (d *largeDirectory) positionAfter(offset int64) (int64, error) {
	const (
		before  = int64(len("},"))
		overlap = int64(len(`},{"name":`))
	)

	if offset <= firstPosition {
		return firstPosition, nil
	}

	for from := offset - before; from < d.end; from += scanBytes {
		text, err := d.read(from, min(from+scanBytes+overlap, d.end))
		if err != nil {
			return 0, err
		}

		found := -1
		for _, separator := range entrySeparators {
			if i := bytes.Index(text, separator); i >= 0 {
				found, text = i, text[:i+1]
			}
		}

		if found >= 0 {
			return from + int64(found) + before, nil
		}
	}

	return d.end, nil
}

// search returns the position of the first entry in a range for which reached is true, or the end
// of the range. reached must be true for all later entries, too.
func (d *largeDirectory) search(from, to int64, reached func(*Entry) bool) (int64, error) {
	// Entries before low are not reached. The first one from high on is, and it begins at found.
	low, high := from, to
	found := to

	// The first entry is tried first, because it is often the result.
	for probe := low; low < high; probe = low + (high-low)/2 {
		at, err := d.positionAfter(probe)
		if err != nil {
			return 0, err
		}

		if at >= high {
			high = probe
			continue
		}

		e, err := newCursor(d.objectReader, at, to).next()
		if err != nil {
			return 0, err
		}

		if reached(e) {
			high, found = probe, at
		} else {
			low = at + 1
		}
	}

	return found, nil
}

// subdirectoriesEnd returns the position after the last subdirectory.
func (d *largeDirectory) subdirectoriesEnd() (int64, error) {
	return d.search(firstPosition, d.end, func(e *Entry) bool { return e.Type != snapshot.EntryTypeDirectory })
}

// cursorFrom returns a cursor for the entries in a range whose names are not less than a name.
func (d *largeDirectory) cursorFrom(from, to int64, name string) (*cursor, error) {
	at, err := d.search(from, to, func(e *Entry) bool { return e.Name >= name })
	return newCursor(d.clone(), at, to), err
}

// each calls yield for the entries from a name on, in the order of their names.
func (d *largeDirectory) each(name string, yield func(*Entry) bool) error {
	middle, err := d.subdirectoriesEnd()
	if err != nil {
		return err
	}

	dirs, err := d.cursorFrom(firstPosition, middle, name)
	if err != nil {
		return err
	}

	others, err := d.cursorFrom(middle, d.end, name)
	if err != nil {
		return err
	}

	return merge(dirs, others, yield)
}

// merge calls yield for the entries of two cursors, in the order of their names.
func merge(a, b *cursor, yield func(*Entry) bool) error {
	fromA, err := a.next()
	if err != nil {
		return err
	}

	fromB, err := b.next()
	for err == nil && (fromA != nil || fromB != nil) {
		takeA := fromB == nil || (fromA != nil && fromA.Name <= fromB.Name)
		if !takeA {
			a, b = b, a
			fromA, fromB = fromB, fromA
		}

		if !yield(fromA) {
			return nil
		}

		fromA, err = a.next()
	}

	return err
}

// cursor decodes the entries between two positions.
type cursor struct {
	decoder *json.Decoder // nil if there are no entries
	started bool
	last    string // name of the previous entry
}

func newCursor(r *objectReader, from, to int64) *cursor {
	if from >= to {
		return &cursor{}
	}

	entries := bufio.NewReaderSize(io.NewSectionReader(r, from, to-from-1), scanBytes)
	return &cursor{decoder: json.NewDecoder(io.MultiReader(strings.NewReader("["), entries, strings.NewReader("]")))}
}

// next returns the next entry, or nil at the end.
func (c *cursor) next() (*Entry, error) {
	if c.decoder == nil {
		return nil, nil
	}

	if !c.started {
		c.started = true
		if _, err := c.decoder.Token(); err != nil {
			return nil, err
		}
	}

	if !c.decoder.More() { // also after a read error, which Token returns
		_, err := c.decoder.Token()
		c.decoder = nil
		return nil, err
	}

	e := &Entry{}
	if err := c.decoder.Decode(e); err != nil {
		return nil, err
	}
	if e.Name < c.last {
		return nil, fmt.Errorf("%w: %q follows %q", errUnsorted, e.Name, c.last)
	}

	c.last = e.Name
	e.Attributes.DropRawACLs()
	return e, nil
}
