package backup

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Target says where and how to restore.
type Target struct {
	Dir string // absolute; created if missing
	// ToOrigin restores each file to its original path instead of to Dir.
	ToOrigin bool
	// Only lists paths below the restored one. Only these and their parent directories are
	// restored; everything if empty.
	Only []string
	// Exclude has patterns like those of a source. Matching paths are neither written nor removed.
	Exclude []string
	// SkipRoomCheck begins even if the target seems too small.
	SkipRoomCheck bool
	// Overwrite says what happens to a file that exists and differs from the one in the
	// snapshot. Files with the same content, time, owner and mode always stay.
	//   - never, or empty: it stays and counts as skipped
	//   - always: it is replaced
	//   - if-newer: it is replaced if the one in the snapshot was modified later
	//   - if-encrypted: it is replaced if it looks encrypted
	//   - beside: it stays, and the restored file is stored next to it
	Overwrite fsm.Overwrite
	// Stamp is part of the names of files stored beside existing ones: NAME.restored-STAMP. It
	// must stay the same when a restore is repeated.
	Stamp string
	// OwnersByName sets the owner and group by their names on the client. Otherwise, and for
	// names unknown on this node, their numeric IDs are used.
	OwnersByName bool
	// Exact also removes what the snapshot doesn't have from the directories that are restored
	// as a whole, except what the backup left out. It requires the overwrite rule always.
	Exact bool
	// StoreReplaced is called before the first change with all that the restore will replace or remove, if there is
	// any. The restore then destroys nothing else. It is nil for a restore that can't be undone.
	StoreReplaced func(*Replaced, Events) error

	// WithholdCredentials leaves out the files that contain a credential of bcm.
	WithholdCredentials bool

	// Disks is nil unless the restore may be repeated after an interruption.
	Disks *AttemptDisks

	// IsUndo says that the snapshot is an undo backup. Its files also take the place of directories.
	IsUndo bool
	// Undone is shared by the snapshots of an undo; nil if it has only one.
	Undone *UndoneFiles

	// Scratch says that the node has chosen Dir for a drill. Only then it may be in the data
	// directory of a node.
	Scratch bool
	// Confinement limits where the restore may write; nil for no limit.
	Confinement *Confinement
	// DryRun reports what would change and writes nothing.
	DryRun bool
	// CheckPercent is how much of the data a dry run or an exact restore reads to find damage before
	// it begins. For the rest, it checks that the storage has the packs.
	CheckPercent float64
	// For databases and disks; see [fsm.Restore].
	Until             table.Time
	Tablespaces, Disk string
	// Run is the same for all attempts and readers of a restore. It may be empty.
	Run string
	// Division lets other nodes that see the target restore a share of the files; nil doesn't.
	Division *Division
	// Warn is called for each problem as it occurs, from any goroutine. It may be nil.
	Warn func(Warning)

	// EncryptedIn selects the files that look encrypted in that snapshot, unless it is nil.
	EncryptedIn *SnapshotID
}

// RestoreStats describes the result of a restore. After a dry run it says what a restore would
// do.
type RestoreStats struct {
	Files, Dirs, Links int64 // restored
	Bytes              int64
	Skipped            int64 // existing files that differ from the backup and were kept
	Unchanged          int64 // existing files that equal those in the backup
	Failed             int64
	Changes            []fsm.Change // by kind, without empty ones
	Problems           []Warning    // what failed or couldn't be restored exactly; limited in number
	ProblemCount       int64
}

// add adds the result of a further snapshot.
func (s *RestoreStats) add(other RestoreStats) {
	s.Files += other.Files
	s.Dirs += other.Dirs
	s.Links += other.Links
	s.Bytes += other.Bytes
	s.Skipped += other.Skipped
	s.Unchanged += other.Unchanged
	s.Failed += other.Failed
	s.ProblemCount += other.ProblemCount
	s.Problems = append(s.Problems, other.Problems...)

	for _, c := range other.Changes {
		i := slices.IndexFunc(s.Changes, func(known fsm.Change) bool { return known.Kind == c.Kind })
		if i < 0 {
			s.Changes = append(s.Changes, c)
			continue
		}

		s.Changes[i].Count += c.Count
		s.Changes[i].Paths = slices.Compact(slices.Sorted(slices.Values(append(s.Changes[i].Paths, c.Paths...))))
	}
}
