package blob

import (
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"time"
)

// A deletion list is a blob that names other blobs, one in each line. It is stored before they are deleted, and
// copied like any blob. So a copy can tell what its source has deleted from what it has lost.
const (
	// DeletionListPrefix begins the names of deletion lists.
	DeletionListPrefix = "bcm.deleted."
	// MaxDeletions is the number of names that a list may have.
	MaxDeletions = 50_000
	// MaxDeletionListSize follows from it.
	MaxDeletionListSize = MaxDeletions * (maxName + 1)
	// KeepDeletionLists is the age at which a prune deletes a list. A copy that is away for longer brings the
	// blobs back, and the next prune deletes them again.
	KeepDeletionLists = 90 * 24 * time.Hour
)

// IsDeletionList reports whether a blob is a deletion list.
func IsDeletionList(name string) bool { return strings.HasPrefix(name, DeletionListPrefix) }

// NewDeletionList returns a new name and the content of a list.
func NewDeletionList(deleted []string) (name string, content Bytes) {
	return DeletionListPrefix + strings.ToLower(rand.Text()), Bytes(strings.Join(deleted, "\n") + "\n")
}

// AnyTime is the time "as of" which a storage also shows all deleted blobs that it still keeps.
var AnyTime = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// A list may also have a line "pack>successor,successor" for a data pack. The successors are the packs that now
// have those of its contents that backups still need. To older versions, the line names a blob that doesn't exist.

// UnknownSuccessor stands for successors that a list can't name.
const UnknownSuccessor = "?"

// MaxSuccessors is the number of successors that a list names for one pack.
const MaxSuccessors = 30

// SuccessorLines returns the lines with the successors of a pack. None is longer than a name. If one line is too
// short for them, it calls them unknown, as older versions expect, and a line "pack+successor" follows for each.
func SuccessorLines(pack string, successors []string) []string {
	if line := pack + ">" + strings.Join(successors, ","); len(line) <= maxName {
		return []string{line}
	}

	lines := []string{pack + ">" + UnknownSuccessor}
	if len(successors) > MaxSuccessors {
		return lines
	}

	for _, successor := range successors {
		lines = append(lines, pack+"+"+successor)
	}

	return lines
}

// Successors has the successors of data packs, by their names.
type Successors map[string][]string

// ParseSuccessors returns the successors of all data packs that a deletion list names.
func ParseSuccessors(list string) Successors {
	all, further := Successors{}, Successors{}
	for line := range strings.FieldsSeq(list) {
		pack, successors, isSuccessorLine := ParseSuccessorLine(line)
		owner, successor, isFurther := strings.Cut(line, "+")

		switch {
		case !strings.HasPrefix(line, "p"):
		case isSuccessorLine:
			all[pack] = successors
		case isFurther:
			further[owner] = append(further[owner], successor)
		case !all.Has(line):
			all[line] = []string{UnknownSuccessor}
		}
	}

	maps.Copy(all, further)

	return all
}

// Has reports whether there is an entry for a pack.
func (s Successors) Has(pack string) bool {
	_, ok := s[pack]
	return ok
}

// AreKnown reports whether no pack has an [UnknownSuccessor].
func (s Successors) AreKnown() bool {
	for _, successors := range s {
		if slices.Contains(successors, UnknownSuccessor) {
			return false
		}
	}

	return true
}

// ParseSuccessorLine reads the first of the [SuccessorLines]. It returns false for other lines.
func ParseSuccessorLine(line string) (pack string, successors []string, ok bool) {
	pack, rest, ok := strings.Cut(line, ">")
	if rest != "" {
		successors = strings.Split(rest, ",")
	}

	return pack, successors, ok
}
