package backup

import "time"

// Query says what to search for in snapshots.
type Query struct {
	// Snapshots are searched in this order. Missing ones are skipped.
	Snapshots []SnapshotID
	// Name is the text or pattern to find; see [MatchName].
	Name string
	// Timeout limits the duration of the search; zero means no limit.
	Timeout time.Duration
	// Limit is the maximum number of results; zero means no limit.
	Limit int
}

// Findings are the results of a search.
type Findings struct {
	Found    []Found // in the order of the snapshots, sorted by path within each
	Searched int     // number of snapshots that were searched completely
	Partial  bool    // the search reached a limit, so there may be more results
}

// Found is a file, directory or link with a matching name.
type Found struct {
	Path     string
	Entry    Entry      // without the target of a link
	Snapshot SnapshotID // the first of the searched snapshots that contains it in this version
	// number of further snapshots with the same version; for a directory, of those that have it at
	// all
	OtherSnapshots int
}

// Version is one version of a file and the snapshots that contain it.
type Version struct {
	Entry     Entry
	Path      string       // leads to it in the first of the snapshots
	Object    string       // equal for equal content
	Snapshots []SnapshotID // in the order of the request
}

// Page selects some entries of a directory.
type Page struct {
	From  string // the entries begin with the first name that is not less than this one
	Limit int    // the maximum number of entries; at least 1
	Count bool   // whether to count all entries of the directory

	Inodes bool // whether to add [Entry.Inode], and the entry "." on the first page
}

// Listing is a page of a directory.
type Listing struct {
	Entries []Entry
	Next    string // the From of the next page; empty on the last page
	// Total is the number of entries on all pages if the page asks for it. It is an estimate if more
	// than 200,000 of them are directories.
	Total int64
}
