package model

import (
	"time"

	"bcm/fsm"
)

// Folder describes a path on a node. If it is a folder, it has the entries.
type Folder struct {
	// Name of the node that has read the folder
	Node string `json:"node"`

	FolderEntry

	// Folders first, then by name; at most 1000
	Items []FolderEntry `json:"items"`

	// Number of entries; greater than the number of items if the list is incomplete
	Total int `json:"total"`
}

// FolderEntry is a file of any type on a node.
type FolderEntry struct {
	Name string `json:"name"`

	// Path for tasks and for this route; absent if the name isn't valid UTF-8, so that only the
	// whole folder can be backed up
	Path string `json:"path,omitempty"`

	// file, directory, symlink or other; empty if unknown
	Type string `json:"type"`

	// Size in bytes; 0 for folders
	Size int64 `json:"size"`

	ModifiedAt *time.Time `json:"modified_at"`

	// Target of a symlink; for the requested path, the real path if it contains symlinks
	Target string `json:"target,omitempty"`

	// Whether the agent can read it
	Readable bool `json:"readable"`

	// Reason why the agent can't read it
	Problem string `json:"problem,omitempty"`
}

// ShowFolderEntry returns an entry of a folder with its path.
func ShowFolderEntry(e fsm.FolderEntry, at string) FolderEntry {
	if e.Garbled {
		at = ""
	}

	return FolderEntry{
		Name:       e.Name,
		Path:       at,
		Type:       e.Type,
		Size:       e.Size,
		ModifiedAt: TimeOrNil(e.Modified),
		Target:     e.Target,
		Readable:   e.Problem == "",
		Problem:    e.Problem,
	}
}
