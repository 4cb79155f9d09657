package model

import (
	"time"

	"bcm/fsm"
)

// Folder describes a path on a node. If it is a folder, it has the entries.
type Folder struct {
	Node string `json:"node" doc:"Name of the node that has read the folder"`
	FolderEntry
	Items []FolderEntry `json:"items" doc:"Folders first, then by name; at most 1000"`
	Total int           `json:"total" doc:"Number of entries; greater than the number of items if the list is incomplete"`
}

// FolderEntry is a file of any type on a node.
type FolderEntry struct {
	Name       string     `json:"name"`
	Path       string     `json:"path,omitempty" doc:"Path for tasks and for this route; absent if the name isn't valid UTF-8, so that only the whole folder can be backed up"`
	Type       string     `json:"type" doc:"file, directory, symlink or other; empty if unknown"`
	Size       int64      `json:"size" doc:"Size in bytes; 0 for folders"`
	ModifiedAt *time.Time `json:"modified_at"`
	Target     string     `json:"target,omitempty" doc:"Target of a symlink; for the requested path, the real path if it contains symlinks"`
	Readable   bool       `json:"readable" doc:"Whether the agent can read it"`
	Problem    string     `json:"problem,omitempty" doc:"Why the agent can't read it"`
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
		ModifiedAt: Moment(e.Modified),
		Target:     e.Target,
		Readable:   e.Problem == "",
		Problem:    e.Problem,
	}
}
