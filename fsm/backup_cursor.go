package fsm

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm/table"
)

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

	// ReadFrom names the server that was read, or says that a machine was off.
	ReadFrom string `cbor:"read_from,omitempty" json:"read_from,omitempty" since:"16"`
	// History is the same for the backups of a database whose log has no break between them.
	History string `cbor:"history,omitempty" json:"history,omitempty" since:"16"`
	// TrustedFrom is when the database's clock was first seen right after it had been wrong; usually 0.
	TrustedFrom table.Time `cbor:"trusted_from,omitempty" json:"-" since:"16"`
	// Contested has times before the trusted ones that another history may mean otherwise: this one's clock has shown
	// them by mistake, or its server was a second primary then.
	Contested Span `cbor:"contested,omitzero" json:"-" since:"16"`
	// Repeated has the times that the database's clock has shown twice, after a small step back.
	Repeated Spans `cbor:"repeated,omitempty" json:"repeated,omitempty" since:"16"`
	// Timeline grows with each promotion of a standby.
	Timeline int64 `cbor:"timeline,omitempty" json:"-" since:"16"`
	// ForkedAt is the position at which a new history has left the one before; 0 if it has not, or that is unknown.
	ForkedAt uint64 `cbor:"forked_at,omitempty" json:"-" since:"16"`
	// HasGoneOff says that the Risk is a virtual machine that was running. A person can accept that
	// until it runs again.
	HasGoneOff bool `cbor:"has_gone_off,omitempty" json:"-" since:"17"`
	// NeedsCopy says that the files of the database should be copied anew.
	NeedsCopy bool `cbor:"needs_copy,omitempty" json:"-" since:"16"`
}

const maxRepeatedSpans = 16

// Promotion is the newest timeline that the servers of a database have shown when a backup could not tell which one
// is in use.
type Promotion struct {
	Identity string     `cbor:"identity"`
	Timeline int64      `cbor:"timeline"`
	Server   string     `cbor:"server"`            // that has shown it
	SeenAt   table.Time `cbor:"seen_at,omitempty"` // for the first time; the cluster sets it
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

	short.Repeated = c.Repeated.AtMost(maxRepeatedSpans)

	texts := []*string{&short.Kind, &short.Identity, &short.Risk, &short.Break, &short.ReadFrom, &short.History}
	for _, text := range texts {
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
