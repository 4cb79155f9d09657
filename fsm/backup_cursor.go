package fsm

import (
	"fmt"
	"slices"
	"strings"
)

// WorkloadsSince is the first version of the stored formats with databases, disks and virtual machines as sources.
const WorkloadsSince = 15

// Cursor says which database, disk or machine a backup has read, and how far. Its snapshot has it too, as JSON.
type Cursor struct {
	Kind     string     `cbor:"kind" json:"kind"` // see [SourceKind]
	Identity string     `cbor:"identity,omitempty" json:"identity,omitempty"`
	Position uint64     `cbor:"position,omitempty" json:"position,omitempty"` // grows from backup to backup
	Covers   Span       `cbor:"covers,omitzero" json:"covers,omitzero"`       // by the clock of the database
	Sizes    []PathSize `cbor:"sizes,omitempty" json:"-"`                     // without logs and zeros

	Risk  string `cbor:"risk,omitempty" json:"-"`  // why the data is at risk although the backup is whole
	Break string `cbor:"break,omitempty" json:"-"` // why its log doesn't continue that of the backup before
	// The earlier backups from this position on may lack changes; 0 if nothing suggests that.
	WrongSince uint64 `cbor:"wrong_since,omitempty" json:"-"`
}

// Truncated returns a copy that is fit for storing. c may be nil.
func (c *Cursor) Truncated() *Cursor {
	if c == nil {
		return nil
	}

	short := *c
	short.Sizes = slices.Clone(c.Sizes[:min(len(c.Sizes), MaxSizes)])
	for i := range short.Sizes {
		short.Sizes[i] = PathSize{Path: Truncate(c.Sizes[i].Path, MaxName), Bytes: c.Sizes[i].Bytes}
	}
	for _, text := range []*string{&short.Kind, &short.Identity, &short.Risk, &short.Break} {
		*text = Truncate(*text, MaxMessage)
	}

	return &short
}

func cursorAnomaly(b, last *Backup) string {
	now, before := ValueOf(b.Cursor), ValueOf(ValueOf(last).Cursor)
	hasData := slices.ContainsFunc(now.Sizes, func(p PathSize) bool { return p.Bytes > 0 })
	if before.Kind != now.Kind {
		if !hasData {
			return "it has nothing but zeros"
		}
		return ""
	}

	var found []string
	if before.Identity != "" && now.Identity != before.Identity {
		found = append(found, fmt.Sprintf("it may be of other data: the source has the ID %q, and had %q the last time",
			now.Identity, before.Identity))
	}

	sizes := byPath(now.Sizes)
	for _, old := range before.Sizes {
		size := ValueOf(sizes[old.Path]).Bytes
		if sizes[old.Path] == nil && old.Bytes > 0 {
			found = append(found, "it no longer has "+old.Path)
		} else if size*maxByteRatio < old.Bytes && (size == 0 || old.Bytes >= minBytesCompared) {
			found = append(found, fmt.Sprintf("%s has only %d bytes of data, and had %d the last time",
				old.Path, size, old.Bytes))
		}
	}

	return strings.Join(found, "; ")
}
