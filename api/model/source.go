package model

import (
	"path"

	"bcm/api/problem"
)

// Source is the data to back up: paths, or the output of a command.
type Source struct {
	Paths   []string `json:"paths,omitempty" doc:"Absolute paths"`
	Exclude []string `json:"exclude,omitempty" doc:"Exclude patterns, as in .gitignore, or whole paths"`
	Command []string `json:"command,omitempty" doc:"Program and arguments; the output is backed up"`
	Name    string   `json:"name,omitempty" doc:"File name for the output of the command"`
	Shell   bool     `json:"shell,omitempty" doc:"Run the command as a script in bash, or in sh if there is no bash. The backup fails if any part of a pipeline fails"`

	OneFileSystem    bool `json:"one_file_system,omitempty" doc:"Exclude other file systems mounted below the paths. Paths may then lie inside others"`
	ExcludeSnapshots bool `json:"exclude_snapshots,omitempty" doc:"Exclude snapshots, read-only images and mounts of containers below the paths"`

	As []string `json:"as,omitempty" doc:"For each path, the original path that it stands for, such as /srv for a snapshot of /srv. Restores, searches and excludes use it"`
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
