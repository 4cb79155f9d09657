package model

import (
	"path"

	"bcm/api/problem"
)

// Source is the data to back up: paths, the output of a command, a database, a disk or a virtual machine.
type Source struct {
	// Absolute paths
	Paths []string `json:"paths,omitempty"`

	// Exclude patterns, as in .gitignore, or whole paths
	Exclude []string `json:"exclude,omitempty"`

	// Program and arguments; the output is backed up
	Command []string `json:"command,omitempty"`

	// File name for the output of the command
	Name string `json:"name,omitempty"`

	// Run the command as a script in bash, or in sh if there is no bash. The backup fails if any
	// part of a pipeline fails
	Shell bool `json:"shell,omitempty"`

	// Exclude other file systems mounted below the paths. Paths may then lie inside others
	OneFileSystem bool `json:"one_file_system,omitempty"`

	// Exclude snapshots, read-only images and mounts of containers below the paths
	ExcludeSnapshots bool `json:"exclude_snapshots,omitempty"`

	// For each path, the original path that it stands for, such as /srv for a snapshot of /srv.
	// Restores, searches and excludes use it
	As []string `json:"as,omitempty"`

	// Connection string of a PostgreSQL server, without the password: that is the secret PGPASSWORD
	Postgres string `json:"postgres,omitempty"`

	// For postgres: name of the replication slot; by default bcm_ and the id of the task
	Slot string `json:"slot,omitempty"`

	// Absolute path of a block device
	Disk string `json:"disk,omitempty"`

	// Name of a virtual machine in libvirt
	VM string `json:"vm,omitempty"`

	// For vm: read only the changed blocks. The machine can then not be reverted to internal snapshots
	TrackChanges bool `json:"track_changes,omitempty"`
}

// Check returns an error if an exclude pattern is invalid, because every backup would fail.
func (s *Source) Check() error {
	if s == nil {
		return nil
	}

	for _, rule := range s.Exclude {
		if _, err := path.Match(rule, ""); err != nil {
			return problem.Invalid("source.exclude",
				"%q is not a valid pattern: close each [ with ], or write \\[ for a literal bracket", rule)
		}
	}

	return nil
}
