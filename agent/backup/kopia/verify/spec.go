package verify

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/cut"
	"bcm/internal/filename"
)

// A verification is cut in one tree for all tasks. The first name of each path stands for a client and task,
// and the rest is the path in that task's snapshots.

// formatVersion is the version of [partSpec] and [partOutcome] in JSON.
const formatVersion = 1

// partSpec is the Spec of a part. From and To are the limits of its range, as lists of names.
type partSpec struct {
	Version int      `json:"version"`
	From    []string `json:"from"` // empty in the first range
	To      []string `json:"to"`   // empty in the last range

	// Newest is the start time of the newest snapshot. Later ones don't belong to the verification.
	Newest fs.UTCTimestamp `json:"newest"`
}

func newPartSpec(r cut.Range, newest fs.UTCTimestamp) partSpec {
	return partSpec{
		Version: formatVersion,
		From:    namesOf(r.From),
		To:      namesOf(r.To),
		Newest:  newest,
	}
}

// paths returns the range of the part.
func (s partSpec) paths() cut.Range { return cut.Range{From: pathOf(s.From...), To: pathOf(s.To...)} }

// filter returns the snapshots that may have files in the part.
func (s partSpec) filter(snapshots []*snapshot.Manifest) []*snapshot.Manifest {
	paths := s.paths()
	return slices.DeleteFunc(slices.Clone(snapshots), func(m *snapshot.Manifest) bool {
		return !paths.Overlaps(rootPath(m)) || m.StartTime > s.Newest
	})
}

// escapedSlash replaces a slash within a name, which the name of a task may have. It occurs in no
// UTF-8 text and sorts where the slash does, so paths have the same order as their lists of names.
const escapedSlash = ".\xff"

// rootPath returns the path of a snapshot's root, which is the same for all snapshots of a task.
func rootPath(m *snapshot.Manifest) string { return pathOf(filename.Stored(m.Source.String())) }

// pathOf joins names to a path.
func pathOf(names ...string) string {
	escaped := make([]string, len(names))
	for i, name := range names {
		escaped[i] = strings.ReplaceAll(name, "/", escapedSlash)
	}
	return strings.Join(escaped, "/")
}

// namesOf is the inverse of pathOf.
func namesOf(path string) (names []string) {
	if path == "" {
		return nil
	}

	for name := range strings.SplitSeq(path, "/") {
		names = append(names, strings.ReplaceAll(name, escapedSlash, "/"))
	}
	return names
}

// digest identifies a list of snapshots.
func digest(snapshots []*snapshot.Manifest) string {
	sum := sha256.New()
	for _, m := range snapshots {
		sum.Write([]byte(m.ID + "\n"))
	}
	return hex.EncodeToString(sum.Sum(nil))
}
