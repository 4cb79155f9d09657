package backup

// ChangeKind says how an entry differs between two snapshots.
type ChangeKind string

// The kinds of changes. An entry that has another type, such as a link instead of a file, is deleted and new.
const (
	NewEntry     ChangeKind = "new"
	ChangedEntry ChangeKind = "changed" // a file or link with other content
	DeletedEntry ChangeKind = "deleted"

	EncryptedEntry ChangeKind = "encrypted" // only from [Engine.FindEncrypted]
)

// Change is an entry that differs between two snapshots. A new or deleted directory stands for all that is in it.
type Change struct {
	Entry // as it is in the newer snapshot, unless it was deleted or encrypted

	Kind    ChangeKind
	Path    string // in the snapshot that the entry is from
	Origin  Origin
	OldSize int64 // of a changed file

	Successor string // of an encrypted file: its path in the newer snapshot
}
