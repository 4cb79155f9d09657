package folders

import "slices"

// dataDirMarkers lists file names that identify the data directories of nodes and storages. A
// backup with these would contain its own repository and the grid's secrets.
var dataDirMarkers = [][]string{{"identity", "endpoints.json", "lock"}, {"blobs", "format", "lock"}}

// IsOwnData reports whether a directory is the data directory of a node or a storage. has reports
// whether the directory contains a name.
func IsOwnData(has func(name string) bool) bool {
	return slices.ContainsFunc(dataDirMarkers, func(all []string) bool {
		return !slices.ContainsFunc(all, func(name string) bool { return !has(name) })
	})
}
