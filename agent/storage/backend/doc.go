// Package backend defines what a storage needs from the place where it keeps its blobs: the
// interfaces [Backend] and [Purger], their types and their errors. Packages disk and bucket implement
// them, and package storage uses them.
package backend
