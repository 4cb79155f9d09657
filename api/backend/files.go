package backend

import (
	"context"
	"errors"
	"io"
	"time"

	"bcm/fsm"
)

// ErrUnsearched accompanies results that are incomplete, because backups could not be read.
var ErrUnsearched = errors.New("some backups are missing on their storage, or can't be read")

// Stored identifies a stored backup, with the addresses and the password of its repository.
type Stored struct {
	Backup     string // id
	Repository fsm.RepositoryAccess
	Snapshot   string
}

// Files reads the contents of stored backups.
type Files interface {
	// List returns a page of a directory in a backup, sorted by name. It returns
	// [fsm.NotFound] if the path does not exist.
	List(ctx context.Context, s Stored, path string, page FilePage) (FileListing, error)
	// Open returns the content of a regular file.
	Open(ctx context.Context, s Stored, path string) (io.ReadSeekCloser, File, error)
	// Walk visits a path of the backup and everything below it, folders before their contents.
	// rel is relative to the path, and empty for the path itself. Walk stops at the first
	// error, including those of visit.
	Walk(
		ctx context.Context,
		s Stored,
		path string,
		visit func(rel string, f File, open func() (io.ReadCloser, error)) error,
	) error
	// Compare visits what differs below a path between two backups of one repository. older may be zero.
	Compare(ctx context.Context, older, newer Stored, path string, visit func(FileChange)) error

	// FindEncrypted is like Compare for the files of the older backup that look encrypted in the newer one.
	FindEncrypted(ctx context.Context, older, newer Stored, path string, visit func(FileChange)) error
	// Find searches backups for a file name.
	Find(ctx context.Context, q FileQuery) (FileFindings, error)
	// History returns the versions of a path across backups of one repository, in the order of
	// the backups. With [ErrUnsearched], it returns the versions in the backups that it could read.
	History(ctx context.Context, in []Stored, path string) ([]FileVersion, error)
	// Snapshots lists the snapshots that the repository contains, oldest first. Backup and
	// Snapshot of s are empty.
	Snapshots(ctx context.Context, s Stored) ([]Snapshot, error)
	// Origins returns where a path of the backup, and everything below it, was on the client.
	Origins(ctx context.Context, s Stored, path string) ([]string, error)
	// Layout returns the description of the client's disks. Only backups of / have one.
	Layout(ctx context.Context, s Stored) ([]LayoutSection, error)
}

// LayoutSection is the output of a program that describes disks.
type LayoutSection struct {
	Command string `json:"command" example:"sfdisk --dump /dev/sda"`
	Output  string `json:"output"`

	// Why the command has failed
	Error string `json:"error,omitempty"`
}

// FilePage selects some entries of a directory.
type FilePage struct {
	From  string // the entries begin with the first name that is not less than this one
	Limit int    // the maximum number of entries
	Count bool   // whether to count all entries of the directory

	Inodes bool // whether to add [File.Inode], and the entry "." on the first page
}

// FileListing is a page of a directory.
type FileListing struct {
	Files []File
	Next  string // the From of the next page; empty on the last page
	Total int    // the number of entries on all pages, if the page asks for it
}

// File is an entry of a directory in a backup.
type File struct {
	Name string `json:"name"`

	// Path in the backup, or on the client if requested
	Path string `json:"path"`

	// file, directory, symlink or other
	Type string `json:"type"`

	// Size in bytes
	Size int64 `json:"size"`

	// Permission bits in octal
	Mode string `json:"mode" example:"0644"`

	ModifiedAt time.Time `json:"modified_at"`

	// User id and group id
	Owner string `json:"owner,omitempty"`

	// Target of a symlink
	Target string `json:"target,omitempty"`

	// Path on the client; absent for the output of a command
	OriginalPath string `json:"original_path,omitempty"`

	// The backed-up path that contains it on the client
	SourcePath string `json:"source_path,omitempty"`

	// Only on request
	Inode *Inode `json:"inode,omitempty"`
}

// Inode has what a file system needs to show a file.
type Inode struct {
	// Type and permissions as in stat(2), reduced to what the file's access lists allow
	Mode uint32 `json:"mode"`

	// Number of a device
	Device uint64 `json:"device,omitempty"`

	// Equal for the hard links of one file in a backup
	LinkKey string `json:"link_key,omitempty"`

	// Target of a symlink, which need not be UTF-8
	Target []byte `json:"target,omitempty"`

	// Extended attributes
	Xattrs map[string][]byte `json:"xattrs,omitempty"`
}

// FileChange is a file or folder that differs between two backups. Its fields are those in the newer backup,
// unless it was deleted or encrypted.
type FileChange struct {
	File

	// new, changed, deleted or encrypted. A new or deleted folder stands for all that is in it
	Change string `json:"change"`

	// Number of files; 1 unless it is a folder
	Files int64 `json:"files"`

	// Size of a changed file in the older backup
	OldSize int64 `json:"old_size,omitempty"`

	// Path of an encrypted file in the newer backup
	Successor string `json:"successor,omitempty"`
}

// FileQuery searches backups for files, in the order of Backups.
type FileQuery struct {
	Backups []Stored // all from one repository
	Name    string   // part of a name, or a pattern with * ? [a-z]
	Timeout time.Duration
	Limit   int
}

// FileFindings is the result of a search.
type FileFindings struct {
	Found    []FoundFile // only File, Backup and Unchanged are set
	Searched int         // number of completely searched backups
	Partial  bool        // the search has reached a limit; unreadable backups only lower Searched
}

// FoundFile is a version of a file that a search has found.
type FoundFile struct {
	File

	// Id of the newest backup with this version
	Backup string `json:"backup"`

	// Name of the backup's task; empty for a backup without a task
	Task string `json:"task"`

	// Start time of that backup
	StartedAt time.Time `json:"started_at"`

	// Number of other backups with the same version; for a directory, of other backups that contain
	// it
	Unchanged int `json:"unchanged"`
}

// ClientFile is a file that a search in all clients has found.
type ClientFile struct {
	FoundFile

	// Name of the client
	Client string `json:"client"`
}

// MissedClient is a client whose backups could not be searched completely.
type MissedClient struct {
	// Name of the client
	Client string `json:"client"`

	Reason string `json:"reason"`

	// Storages with its data, if none of them is running
	Unavailable []string `json:"unavailable,omitempty"`
}

// FileVersion is a version of a file in backups.
type FileVersion struct {
	File

	// Id of the content; equal for equal content
	Object string `json:"object"`

	// Ids of the backups with this version, newest first
	Backups []string `json:"backups"`
}

// Snapshot is a snapshot as listed by the repository itself. The cluster may not know it. If
// the list is from an earlier time, the snapshot may have been deleted since.
type Snapshot struct {
	ID string `json:"id"`

	// Name of the client at the time of the backup
	Client string `json:"client"`

	// Name of the task at the time of the backup
	Task string `json:"task"`

	// Id of the backup that created the snapshot, or has adopted it
	Backup string `json:"backup"`

	// Whether the cluster has this backup and it is not deleted
	Known bool `json:"known"`

	StartedAt time.Time `json:"started_at"`
	EndedAt   time.Time `json:"ended_at"`
	Files     int64     `json:"files"`
	Bytes     int64     `json:"bytes"`

	// Only for an import: the time at which another program has backed up its files
	TakenAt *time.Time `json:"taken_at,omitempty"`

	// For a PostgreSQL server: the first moment that the snapshot can restore
	CoversFrom *time.Time `json:"covers_from,omitempty"`

	// For a PostgreSQL server: the last moment that the snapshot can restore
	CoversTo *time.Time `json:"covers_to,omitempty"`
}
