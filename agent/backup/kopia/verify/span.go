package verify

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/tree"
)

// spanVersion is the version of [span] and [partOutcome] in JSON.
const spanVersion = 1

// key identifies a path in all snapshots of a task. It has the name of the client and task, and
// then the elements of the path. Keys are ordered element by element.
type key []string

// rootKey returns the key of a snapshot's root.
func rootKey(m *snapshot.Manifest) key { return key{tree.StoredName(m.Source.String())} }

func (k key) child(name string) key { return append(slices.Clip(k), name) }

// isAbove reports whether k is a parent directory of other, at any depth.
func (k key) isAbove(other key) bool { return len(k) < len(other) && slices.Equal(k, other[:len(k)]) }

// span is a part of a verification: the keys from From up to, but not including, To. The spans of
// a verification have no gaps, so each file of any snapshot belongs to exactly one.
type span struct {
	Version int `json:"version"`
	From    key `json:"from"` // empty in the first span
	To      key `json:"to"`   // empty in the last span

	// Newest is the start time of the newest snapshot. Later ones don't belong to the verification.
	Newest fs.UTCTimestamp `json:"newest"`

	name         string
	files, bytes int64 // in the newest snapshots
}

func (s span) contains(k key) bool {
	return slices.Compare(s.From, k) <= 0 && (len(s.To) == 0 || slices.Compare(k, s.To) < 0)
}

// splits reports whether the span begins or ends inside the directory with a key.
func (s span) splits(k key) bool { return k.isAbove(s.From) || k.isAbove(s.To) }

// filter returns the snapshots that may have files in the span.
func (s span) filter(snapshots []*snapshot.Manifest) []*snapshot.Manifest {
	return slices.DeleteFunc(slices.Clone(snapshots), func(m *snapshot.Manifest) bool {
		root := rootKey(m)
		overlaps := s.contains(root) || s.splits(root)

		return !overlaps || m.StartTime > s.Newest
	})
}

// digest identifies a list of snapshots.
func digest(snapshots []*snapshot.Manifest) string {
	sum := sha256.New()
	for _, m := range snapshots {
		sum.Write([]byte(m.ID + "\n"))
	}

	return hex.EncodeToString(sum.Sum(nil))
}
