package fsm

// Change counts the files and links that a restore treated, or would treat, in the same way.
type Change struct {
	Kind  ChangeKind `cbor:"kind"`
	Count int64      `cbor:"count"`
	Paths []string   `cbor:"paths,omitempty"` // the first ones
}

// ChangeKind is what a restore does with a file or a link.
type ChangeKind string

// The kinds of changes.
const (
	NewFile      ChangeKind = "new"
	ReplacedFile ChangeKind = "replaced"
	BesideFile   ChangeKind = "beside"  // restored next to a different one, which stays
	SkippedFile  ChangeKind = "skipped" // there is a different one, which stays
	SameFile     ChangeKind = "same"    // there is an equal one
	RemovedFile  ChangeKind = "removed" // by an exact restore, because the backup doesn't have it
	KeptFile     ChangeKind = "kept"    // by an exact restore, because the backup doesn't cover it; also by an undo

	// ChangedPermissions counts existing folders that get another owner or mode.
	ChangedPermissions ChangeKind = "permissions"
	// WithheldFile contains a credential of bcm; see [Restore.WithholdsCredentials].
	WithheldFile ChangeKind = "withheld"
)

// ChangeKinds returns the kinds of changes.
func ChangeKinds() []ChangeKind {
	return []ChangeKind{
		RemovedFile, NewFile, ReplacedFile, BesideFile, SkippedFile, KeptFile, SameFile,
		ChangedPermissions, WithheldFile,
	}
}

// Limits on the stored changes of a restore.
const (
	maxPathBytes        = 1 << 9  // bytes
	maxTotalChangeBytes = 8 << 10 // bytes of all paths
)

// LimitChanges returns the first kinds of changes, with as many paths as the state has room for.
func LimitChanges(all []Change, kinds int) (limited []Change) {
	size := 0
	for _, c := range all[:min(len(all), kinds)] {
		kept := Change{Kind: ChangeKind(Truncate(string(c.Kind), MaxName)), Count: c.Count}
		for _, path := range c.Paths {
			path = Truncate(path, maxPathBytes)
			if size += len(path); size > maxTotalChangeBytes {
				break
			}
			kept.Paths = append(kept.Paths, path)
		}

		limited = append(limited, kept)
	}

	return limited
}
