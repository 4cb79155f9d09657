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
	Object    string       // equal for equal content
	Snapshots []SnapshotID // in the order of the request
}
