package backup

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"time"

	"bcm/agent/backup/layout"
	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Engine makes and reads snapshots in repositories. Its methods are safe for concurrent use,
// also on the same repository, and return soon after their context has ended. They return the
// errors of this package; check them with errors.Is. A path in a snapshot may also be given as
// the original path on the client, unless the snapshot itself contains that path.
type Engine interface {
	// Create creates the repository. If it exists already, Create changes nothing and returns
	// [ErrExists]; so does the slower of two concurrent calls. The error is [ErrNoKey] if the cluster
	// or the storage knows of data that a new key would not open.
	Create(ctx context.Context, r Repo) error

	// Backup makes a snapshot of the source. It uploads data again that earlier snapshots share
	// but the storage has lost, and succeeds only after it has seen that the storage has all that a
	// restore needs. The error is [ErrNoRepository] only if there has never been one. Warnings don't
	// make a backup fail; they are part of the snapshot.
	// If ctx ends, Backup returns [ErrCanceled] and keeps what it has stored as an
	// incomplete snapshot, from which the next backup of the same client and task continues.
	// The returned snapshot has no ID if there was no time left for that.
	Backup(ctx context.Context, r Repo, s fsm.Source, o BackupOptions, ev Events) (Snapshot, error)

	// BackupPart stores a part of a divided backup as an incomplete snapshot; the other arguments
	// are those of the whole run. It returns [ErrOtherFiles] if this node doesn't see the same source
	// as the run's own node, before or after the part. If ctx ends, it returns [ErrCanceled] with a
	// result from which other parts can continue.
	BackupPart(ctx context.Context, r Repo, s fsm.Source, p Part, o BackupOptions, ev Events) (PartResult, error)

	// CleanUp undoes what the backup of a killed process has done to its source, such as freezing a guest.
	CleanUp(ctx context.Context, s fsm.Source) error

	// Snapshots returns the complete snapshots that match the filter, oldest first.
	Snapshots(ctx context.Context, r Repo, f Filter) ([]Snapshot, error)

	// List returns a page of a directory of a snapshot, sorted by name. The root is "/". If the
	// path doesn't exist, the error is [ErrNotFound].
	List(ctx context.Context, r Repo, id SnapshotID, path string, p Page) (Listing, error)

	// Stat describes a path of a snapshot.
	Stat(ctx context.Context, r Repo, id SnapshotID, path string) (Entry, error)

	// Layout returns [BackupOptions.Layout] of a snapshot.
	Layout(ctx context.Context, r Repo, id SnapshotID) ([]layout.Section, error)

	// Open opens a file of a snapshot for reading. The caller must close it.
	Open(ctx context.Context, r Repo, id SnapshotID, path string) (io.ReadSeekCloser, error)

	// Walk calls visit for the path and everything below it, parents before their content. It
	// stops at the first error, its own or one returned by visit.
	Walk(ctx context.Context, r Repo, id SnapshotID, path string, visit Visit) error

	// Compare calls visit for each entry below a path that differs between two snapshots. It doesn't read the
	// directories that they share. older may be "" for an empty snapshot.
	Compare(ctx context.Context, r Repo, older, newer SnapshotID, path string, visit func(Change)) error

	// FindEncrypted calls visit for each file of the older snapshot that looks encrypted in the newer one.
	FindEncrypted(ctx context.Context, r Repo, older, newer SnapshotID, visit func(Change)) error

	// Find searches snapshots for names. Directories that several snapshots share are read
	// once. An unreadable directory ends the search with an error.
	Find(ctx context.Context, r Repo, q Query) (Findings, error)

	// History returns the versions of a path in the given snapshots, in their order. Snapshots
	// without the path are left out.
	History(ctx context.Context, r Repo, ids []SnapshotID, path string) ([]Version, error)

	// Restore restores a file, or the content of a directory, to the target directory. It
	// continues when something can't be restored, lists it in the statistics and returns an
	// error: [ErrCorrupt] if data is missing or damaged in the repository, [ErrTarget] if it
	// couldn't be written. Files that exist and are equal are not downloaded, so a repeated
	// restore continues where the last one stopped.
	Restore(ctx context.Context, r Repo, id SnapshotID, path string, t Target, ev Events) (RestoreStats, error)

	// RestorePart restores a part of a divided restore; the other arguments are those of the whole
	// run. If this node doesn't see the same target as the run's own node, it writes nothing and
	// returns [ErrOtherFiles]. Files that can't be restored are left to the run's own node.
	RestorePart(
		ctx context.Context, r Repo, id SnapshotID, path string, t Target, p Part, ev Events,
	) (PartResult, error)

	// Verify reads snapshots as a restore would, but always from the storage and never from a
	// cache. It lists damage in the report and returns [ErrCorrupt].
	Verify(ctx context.Context, r Repo, o VerifyOptions, ev Events) (VerifyReport, error)

	// VerifyPart reads the data of a part of a divided verification; the options are those of the
	// whole run. Damage is no error of the part: the run's own node confirms and reports it.
	VerifyPart(ctx context.Context, r Repo, o VerifyOptions, p Part, ev Events) (PartResult, error)

	// Forget deletes snapshots, and returns those that were not gone already.
	Forget(ctx context.Context, r Repo, ids ...SnapshotID) ([]SnapshotID, error)

	// Prune deletes data that no snapshot uses any more. Only the holder of the lease may
	// delete. The engine waits for at least a day between finding unused data and deleting it,
	// and for as long as an unfinished backup may use it. So the space is freed by a later Prune.
	// It first forgets the snapshots that the known backups don't need. If the snapshot of one of
	// them or a part of the index is missing, the error is [ErrCorrupt], and Prune deletes nothing.
	Prune(ctx context.Context, r Repo, l Lease, ev Events, known ...fsm.KnownBackup) (PruneStats, error)

	// Mend rebuilds lost indexes, and saves what it can of lost packs. It deletes no data. With giveUp, it
	// instead forgets the snapshots whose manifests are lost.
	Mend(ctx context.Context, r Repo, l Lease, giveUp bool, known ...fsm.KnownBackup) error

	// Close closes the engine. No other method may be running.
	Close() error
}

// Repo says how to access a repository.
type Repo struct {
	Namespace string
	Storage   string   // id of the storage node
	URLs      []string // of one storage node; the next one is tried if one doesn't answer
	// authenticates this node and verifies the storage's certificate; use the same client for every
	// call
	HTTP     *http.Client
	Password string
	Key      Key
	CacheDir string    // cache directory shared by all repositories; empty disables the cache
	Fence    fsm.Fence // of the order being executed; zero if there is none
	AsOf     time.Time // if set, the repository is read as it was at this time

	Volumes volume.Set   // the further volumes; Namespace and URLs are those of the first
	Copies  *blob.Copies // if set, any of them may serve a read; only for restores and browsing

	KeepMoved bool  // of a prune; see [fsm.Order.KeepMoved]
	MaxMoved  int64 // likewise

	// Exclusive says that no other run has a grant for the repository, so a prune needs no margins.
	Exclusive bool
}

// Format prints the repository without its password.
func (r Repo) Format(out fmt.State, _ rune) {
	_, _ = fmt.Fprintf(out, "repository %s at %v", r.Namespace, r.URLs)
}

// SnapshotID identifies a snapshot within its repository.
type SnapshotID string

// BackupOptions are the options of a backup.
type BackupOptions struct { //nolint:revive // the package has options of other operations, too
	// Client and Task identify the snapshots of the same data: a backup only uploads what has
	// changed since their last one. They can be any names, but after a change of either, the
	// next backup reads everything.
	Client, Task string
	// Run and Attempt identify the run, and Fence orders its attempts. If a later attempt has
	// stored a snapshot, Backup returns [ErrFenced]; snapshots of earlier attempts are
	// replaced. Run may be empty.
	Run     string
	Attempt int32
	Fence   fsm.Fence
	// MachineID tells a recovered cluster which system was read.
	MachineID string
	// Throttle limits the upload rate; nil doesn't.
	Throttle *Throttle
	// MaxReads is the most operations at once on the source by this node; 0 is automatic.
	MaxReads int
	// Full makes the backup read all files, including unchanged ones.
	Full bool
	// RecheckPercent is the percentage of unchanged files that are read anyway and compared with
	// the stored data.
	RecheckPercent float64
	// Only makes it an undo backup, which has these entries of the source's paths and fails if it can't read one.
	Only *Replaced

	// Division lets other nodes read parts of the source; nil doesn't.
	Division *Division
	// Taken is the date of an import, and Layout describes the disks of a whole machine. Both may be zero.
	Taken  time.Time
	Layout []layout.Section
	// OtherSources are those of the client's other tasks. Data that they have is no omission of this backup.
	OtherSources []fsm.Source
	// Baseline has the backups with which the files are compared; it may be nil.
	Baseline *fsm.Baseline
	// Only for a source that gets a cursor; see [fsm.Order.Parent].
	TaskID                string
	Parent, Copied, Ahead SnapshotID
	LogOnly               bool
	// BeginCopy returns an error if a database whose log is broken must not be copied now. It may be nil.
	BeginCopy func(context.Context) error
	// Commands runs the command of a source.
	Commands Runner
	// Warn is called for each warning as it occurs, from any goroutine. It may be nil.
	Warn func(Warning)
}

// Snapshot is the stored result of a backup.
type Snapshot struct {
	ID           SnapshotID
	Client, Task string
	Run          string
	Attempt      int32
	Fence        fsm.Fence
	MachineID    string
	Paths        []string          // of the source, if it has files
	Followed     fsm.ResolvedPaths // those that links have led elsewhere
	Started      time.Time
	Ended        time.Time
	Taken        *time.Time  // of an import
	Cursor       *fsm.Cursor // of a database, a disk or a virtual machine
	Incomplete   bool        // only for the next backup to continue from, not for restores

	Files, Dirs, Links int64
	Bytes              int64 // of all files
	NewFiles           int64 // not in the previous snapshot
	NewBytes           int64 // uploaded; set only in the result of Backup

	MissingPaths int            // source paths that didn't exist; set only in the result of Backup
	Sizes        *fsm.Sizes     // of each source path; set only in the result of Backup
	Screening    *fsm.Screening // set only in the result of Backup
	Omissions    fsm.Omissions  // set only in the result of Backup
	Promotion    *fsm.Promotion // set only if Backup has failed
	WarningCount int64
	Warnings     []Warning // limited in number
	// files left out on purpose, and what a command wrote to stderr; set only in the result of
	// Backup
	Notes []string
}

// Warning says what was left out of a backup and why, or reports another problem, like data
// that the storage has lost.
type Warning struct {
	Path    string
	Reason  string
	Missing bool // the path couldn't be read by the backup
	Partial bool // the backup has the path, but not all of its attributes

	// Silent says that the content has changed although times and inode have not, so the backup may have damaged data.
	Silent bool
}

func (w Warning) String() string {
	if w.Path == "." { // it concerns the whole run
		return w.Reason
	}
	return w.Path + ": " + w.Reason
}

// Filter selects snapshots. Empty fields match everything.
type Filter struct {
	Client, Task, Run string
	Incomplete        bool // include incomplete ones
}

// Match reports whether the filter selects a snapshot.
func (f Filter) Match(s Snapshot) bool {
	if s.Incomplete && !f.Incomplete {
		return false
	}

	matches := func(wanted, value string) bool { return wanted == "" || wanted == value }
	return matches(f.Client, s.Client) && matches(f.Task, s.Task) && matches(f.Run, s.Run)
}

// Entry is a file, directory or symbolic link in a snapshot.
type Entry struct {
	// Name is valid UTF-8 and may be used in the paths of this package. Bytes of the original
	// name that aren't UTF-8 are mapped to a private range of Unicode.
	Name     string
	Mode     fs.FileMode // includes the type
	Size     int64       // of a directory: total size of all files in it
	Files    int64       // number of all files in a directory
	Modified time.Time
	UID, GID uint32
	Link     string // target of a symbolic link
	Inode    *Inode // only if the page asks for it
}

// Inode has what a file system needs to show an entry.
type Inode struct {
	Mode    uint32 // as in stat(2), reduced to what the access lists allow
	Device  uint64
	LinkKey string // equal for the hard links of a file
	Target  []byte
	Xattrs  map[string][]byte
}

// Trash says where a storage keeps the deleted packs that it wants to destroy.
type Trash struct {
	Namespace string
	URLs      []string // without any, its contents are unknown
	HTTP      *http.Client
}

// VerifyOptions say which snapshots to verify and how thoroughly.
type VerifyOptions struct {
	Snapshots []SnapshotID // empty for all
	Expected  []SnapshotID // when all are verified: the snapshots that must exist; a missing one counts as damage
	Skipped   []SnapshotID // when all are verified: the snapshots of deleted backups
	Trash     []Trash      // the packs that now have its contents are read too

	// Percent is the percentage of the data that is read, chosen at random. For the rest,
	// Verify only checks that the storage has all its blobs.
	Percent float64
	// Division lets other nodes read a share of the data; nil doesn't.
	Division *Division
	// Warn is called for each problem as it occurs, from any goroutine. It may be nil.
	Warn func(Warning)
}

// VerifyReport is the result of a verification.
type VerifyReport struct {
	Snapshots    int
	Files        int64 // a file shared by several snapshots counts once
	ReadFiles    int64
	ReadBytes    int64
	ProblemCount int64
	Problems     []Warning    // limited in number
	Damaged      []SnapshotID // all snapshots with damaged or missing data, sorted
	Unknown      []Snapshot   // when all are verified: those that were not expected
	CheckedAll   bool         // a list of snapshots is damaged, but each expected one was checked
}

// Lease is the exclusive right of one node to maintain a repository.
type Lease interface {
	// Check returns an error if the lease was lost. It is called before each deletion and must
	// return immediately.
	Check() error
}

// PruneStats is the result of a Prune.
type PruneStats struct {
	Deleted  int64 // deleted blobs
	TooYoung int64 // unused blobs that the storage keeps until they are old enough
	Unused   int64 // bytes that a further exclusive prune can free

	Forgotten int64 // snapshots of deleted and abandoned backups

	HeldBy  string        // id of the oldest unfinished backup, if there is one
	HeldFor time.Duration // its age; unused data is kept for that much longer
}

// Event reports the progress of an operation.
type Event struct {
	Phase                  string // what is being done, in one word
	Files, Bytes           int64  // done so far
	TotalFiles, TotalBytes int64  // estimated; 0 while unknown
	Cached                 int64  // of the files done, those unchanged since the previous snapshot
	Uploaded               int64  // bytes sent to the storage
	Errors                 int
	Item                   string // what is being processed
}

// Visit is called by a walk with a path relative to the walked one ("" for the walked path
// itself), with the names as they were on disk. If the entry is a file, open reads it; it must
// not be used after visit has returned.
type Visit func(rel string, e Entry, open func() (io.ReadCloser, error)) error

// Events receives the progress of an operation: at most twice a second and once at the end,
// always from the same goroutine. It must not block for long. It may be nil.
type Events func(Event)
