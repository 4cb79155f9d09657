// Package contents compares two copies of a volume, and decides what one of them fetches and deletes. It
// only looks at listings; package storage moves the data.
//
// A blob that only the target has is either pruned, if a deletion list names it, or unique. A copy
// deletes pruned blobs once the cluster has confirmed exactly these. It keeps unique ones, because the source
// may have lost them, and takes nothing from that source until the source has fetched them.
package contents
