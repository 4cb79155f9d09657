package backend

import (
	"context"
	"io"
	"time"

	"bcm/fsm"
)

// Stored identifies a stored backup and has the access to its repository.
type Stored struct {
	Backup     string // id
	Repository fsm.RepositoryAccess
	Snapshot   string
}

// Files reads the contents of stored backups.
type Files interface {
	// List returns the entries of a directory in a backup, sorted by name. It returns
	// [fsm.NotFound] if the path does not exist.
	List(ctx context.Context, s Stored, path string) ([]File, error)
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
	// Find searches backups for a file name.
	Find(ctx context.Context, q FileQuery) (FileFindings, error)
	// History returns the versions of a path across backups of one repository, in the order of
	// the backups.
	History(ctx context.Context, in []Stored, path string) ([]FileVersion, error)
	// Snapshots lists the snapshots that the repository contains, oldest first. Backup and
	// Snapshot of s are empty.
	Snapshots(ctx context.Context, s Stored) ([]Snapshot, error)
}

// File is an entry of a directory in a backup.
type File struct {
	Name       string    `json:"name"`
	Path       string    `json:"path" doc:"Path in the backup, or on the client if requested"`
	Type       string    `json:"type" doc:"file, directory, symlink or other"`
	Size       int64     `json:"size" doc:"Size in bytes"`
	Mode       string    `json:"mode" example:"0644" doc:"Permission bits in octal"`
	ModifiedAt time.Time `json:"modified_at"`
	Owner      string    `json:"owner,omitempty" doc:"User id and group id"`
	Target     string    `json:"target,omitempty" doc:"Target of a symlink"`

	OriginalPath string `json:"original_path,omitempty" doc:"Path on the client; absent for the output of a command"`
	SourcePath   string `json:"source_path,omitempty" doc:"The backed-up path that contains it on the client"`
}

// FileQuery searches backups for files, in the order of In.
type FileQuery struct {
	In     []Stored // all from one repository
	Name   string   // part of a name, or a pattern with * ? [a-z]
	Within time.Duration
	Most   int
}

// FileFindings is the result of a search.
type FileFindings struct {
	Found    []FoundFile // only File, Backup and Unchanged are set
	Searched int         // number of completely searched backups
	Partial  bool        // there may be more files
}

// FoundFile is a version of a file that a search has found.
type FoundFile struct {
	File
	Backup    string    `json:"backup" doc:"Id of the newest backup with this version"`
	Task      string    `json:"task" doc:"Name of the backup's task; empty for a backup without a task"`
	StartedAt time.Time `json:"started_at" doc:"Start time of that backup"`
	Unchanged int       `json:"unchanged" doc:"Number of other backups with the same version; for a directory, of other backups that contain it"`
}

// ClientFile is a file that a search in all clients has found.
type ClientFile struct {
	FoundFile
	Client string `json:"client" doc:"Name of the client"`
}

// MissedClient is a client whose backups could not be searched completely.
type MissedClient struct {
	Client string `json:"client" doc:"Name of the client"`
	Reason string `json:"reason"`

	Unavailable []string `json:"unavailable,omitempty" doc:"Storages with its data, if none of them is running"`
}

// FileVersion is a version of a file in backups.
type FileVersion struct {
	File
	Object  string   `json:"object" doc:"Id of the content; equal for equal content"`
	Backups []string `json:"backups" doc:"Ids of the backups with this version, newest first"`
}

// Snapshot is a snapshot as listed by the repository itself. The cluster may not know it. If
// the list is from an earlier time, the snapshot may have been deleted since.
type Snapshot struct {
	ID        string    `json:"id"`
	Client    string    `json:"client" doc:"Name of the client at the time of the backup"`
	Task      string    `json:"task" doc:"Name of the task at the time of the backup"`
	Backup    string    `json:"backup" doc:"Id of the backup that created the snapshot"`
	Known     bool      `json:"known" doc:"Whether the cluster has this backup and it is not deleted"`
	StartedAt time.Time `json:"started_at"`
	EndedAt   time.Time `json:"ended_at"`
	Files     int64     `json:"files"`
	Bytes     int64     `json:"bytes"`
}
