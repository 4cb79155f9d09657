package blob

import (
	"crypto/rand"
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
// have those of its contents that backups still need. A full copy learns from these lines which packs it can delete
// before it is up to date. They are no evidence for the gate, because a later backup may need the other contents again.

// UnknownSuccessor stands for successors that a list can't name.
const UnknownSuccessor = "?"

// SuccessorLine returns the line with the successors of a pack. It is no longer than a name.
func SuccessorLine(pack string, successors []string) string {
	if line := pack + ">" + strings.Join(successors, ","); len(line) <= maxName {
		return line
	}

	return pack + ">" + UnknownSuccessor
}

// ParseSuccessorLine reads a [SuccessorLine]. It returns false for other lines.
func ParseSuccessorLine(line string) (pack string, successors []string, ok bool) {
	pack, rest, ok := strings.Cut(line, ">")
	if rest != "" {
		successors = strings.Split(rest, ",")
	}

	return pack, successors, ok
}
