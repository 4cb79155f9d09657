package table

import (
	"bytes"
	"iter"
	"strings"
)

func (t *store[R]) Matches(row R, q string) bool {
	if matchesID(t.schema.Meta(row).ID, q) || t.schema.Label != nil && containsFold(*t.schema.Label(row), q) {
		return true
	}

	found := false
	if t.schema.Texts != nil {
		t.schema.Texts(row, func(s string) { found = found || containsFold(s, q) })
	}
	if t.schema.IDs != nil {
		t.schema.IDs(row, func(id string) { found = found || matchesID(id, q) })
	}

	return found
}

// minIDPart is the shortest text that is searched within ids. A shorter one, such as "db", is part of many by chance,
// and an action on the results would hit their rows too.
const minIDPart = 8

func matchesID(id, q string) bool {
	isLongPart := len(q) >= minIDPart && containsFold(id, q)
	return q == "" || strings.EqualFold(id, q) || isLongPart
}

func (t *store[R]) Search(q string) iter.Seq[R] {
	q = strings.ToLower(q)
	if !t.schema.SearchIndex || q == "" {
		return func(yield func(R) bool) {
			t.rows.Scan(func(_ string, row R) bool { return !t.Matches(row, q) || yield(row) })
		}
	}

	return func(yield func(R) bool) {
		seen := make(map[string]bool)
		t.texts.search(q, func(id string) bool {
			row, ok := t.rows.Get(id)
			if !ok || seen[id] || !t.Matches(row, q) {
				return true
			}

			seen[id] = true
			return yield(row)
		})
	}
}

// containsFold is strings.Contains regardless of the case of s. It does not allocate for ASCII.
func containsFold(s, q string) bool {
	if len(q) > len(s) {
		return false
	}
	if strings.Contains(s, q) {
		return true
	}

	for i := 0; i < len(s); i++ {
		c := s[i]
		if 'A' <= c && c <= 'Z' || c >= 0x80 {
			return strings.Contains(strings.ToLower(s), q)
		}
	}

	return false
}

// searchTexts holds the searchable texts of all rows in lower case, one behind the
// other, so that a search for a substring reads memory in order instead of visiting each
// row. It grows only at its end: a copy of the struct is a snapshot. Outdated texts stay
// until they take more than half of the memory; the search checks each hit against its
// row.
//
// An entry is the id of its row, each text after a textMark, and an entryMark. Both marks
// are bytes that no valid text contains.
type searchTexts struct {
	fullChunks    [][]byte
	tail          []byte
	outdatedBytes int
	bytes         int // of all entries
}

const (
	textMark         = 0xFE
	entryMark        = 0xFF
	chunkSize        = 64 << 10
	minOutdatedBytes = 1 << 20 // fewer outdated bytes are not worth a rebuild
)

// add appends the texts of a row.
func (c *searchTexts) add(entry []byte) {
	if len(c.tail)+len(entry) > cap(c.tail) {
		if c.tail != nil {
			c.fullChunks = append(c.fullChunks, c.tail)
		}
		c.tail = make([]byte, 0, max(chunkSize, len(entry)))
	}

	c.tail = append(c.tail, entry...)
	c.bytes += len(entry)
}

// markOutdated counts an entry of that size as outdated and reports whether it is time to
// rebuild.
func (c *searchTexts) markOutdated(size int) bool {
	c.outdatedBytes += size
	return c.outdatedBytes > minOutdatedBytes && c.outdatedBytes > c.bytes/2
}

// search yields the ids whose entries contain q, which must be in lower case. It may
// yield an id several times.
func (c *searchTexts) search(q string, yield func(id string) bool) {
	want := []byte(q)
	for _, chunk := range c.fullChunks {
		if !searchChunk(chunk, want, yield) {
			return
		}
	}

	searchChunk(c.tail, want, yield)
}

func searchChunk(chunk, want []byte, yield func(id string) bool) bool {
	for {
		at := bytes.Index(chunk, want)
		if at < 0 || len(chunk) == 0 {
			return true
		}

		begin := bytes.LastIndexByte(chunk[:at], entryMark) + 1
		id := chunk[begin : begin+bytes.IndexByte(chunk[begin:], textMark)]
		if !yield(string(id)) {
			return false
		}

		chunk = chunk[at+bytes.IndexByte(chunk[at:], entryMark)+1:]
	}
}

// entries returns a function that makes the entry of a row. Each call overwrites the last result.
func (s *RowSchema[R]) entries() func(row R) []byte {
	var buf []byte
	text := func(t string) {
		if t != "" {
			buf = append(append(buf, strings.ToLower(t)...), textMark)
		}
	}

	return func(row R) []byte {
		id := s.Meta(row).ID
		buf = append(append(buf[:0], id...), textMark)
		if strings.ToLower(id) != id {
			text(id)
		}
		if s.Label != nil {
			text(*s.Label(row))
		}
		if s.Texts != nil {
			s.Texts(row, text)
		}
		if s.IDs != nil {
			s.IDs(row, text)
		}

		buf = append(buf, entryMark)
		return buf
	}
}

// updateSearchTexts updates the search texts and rebuilds them once more than half are
// outdated.
func (t *store[R]) updateSearchTexts(old, row R) {
	var before, after []byte
	if !isNil(old) {
		before = t.schema.entries()(old)
	}
	if !isNil(row) {
		after = t.schema.entries()(row)
	}
	if bytes.Equal(before, after) {
		return
	}

	t.texts.add(after)
	if t.texts.markOutdated(len(before)) {
		t.rebuildSearchTexts()
	}
}

// rebuildSearchTexts rebuilds the search texts.
func (t *store[R]) rebuildSearchTexts() {
	t.texts = searchTexts{}
	entryOf := t.schema.entries()
	for row := range t.All() {
		t.texts.add(entryOf(row))
	}
}
