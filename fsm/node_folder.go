package fsm

import "bcm/fsm/table"

// FolderRequest asks a node to list a folder.
type FolderRequest struct {
	ID      string `cbor:"id"`
	Node    string `cbor:"node"`    // id of the node that should answer
	Manager string `cbor:"manager"` // id of the manager that waits for the answer
	Path    string `cbor:"path"`
}

// FolderAnswer is the answer of a node to a [FolderRequest].
type FolderAnswer struct {
	Request string        `cbor:"request"` // id
	Manager string        `cbor:"manager"`
	Listing FolderListing `cbor:"listing"`
}

// FolderListing describes a path on a node, with the entries if it is a folder.
type FolderListing struct {
	Missing bool `cbor:"missing,omitempty"`  // nothing exists at the path
	OnShare bool `cbor:"on_share,omitempty"` // the path is on a network file system
	// what is at the path; Target is the real path if the path contains links
	Self    FolderEntry   `cbor:"self"`
	Entries []FolderEntry `cbor:"entries,omitempty"` // folders first, then by name
	Total   int           `cbor:"total,omitempty"`   // more than the entries if the list is incomplete
}

// FolderEntry is a file of any type.
type FolderEntry struct {
	Name     string     `cbor:"name"`
	Garbled  bool       `cbor:"garbled,omitempty"` // the real name isn't valid UTF-8, so no path can contain it
	Type     string     `cbor:"type"`              // one of the constants below; "" if unknown
	Size     int64      `cbor:"size,omitempty"`
	Modified table.Time `cbor:"modified,omitempty"`
	Target   string     `cbor:"target,omitempty"`  // of a symlink
	Problem  string     `cbor:"problem,omitempty"` // why the agent can't read it; "" if it can
}

// Types of files, as in backups.
const (
	FileEntry      = "file"
	DirectoryEntry = "directory"
	SymlinkEntry   = "symlink"
	OtherEntry     = "other"
)
