// Package cut divides a tree into ranges of paths that need about the same work. It takes the sizes
// from a snapshot, or estimates them from a short listing of the source. Backups and verifications
// are cut here. A restore uses only [ReadCost], because it makes its own ranges while it creates the folders.
//
// Paths are those in a snapshot, relative to its root, which is ".". They are ordered as a walk by
// name visits them. Ranges that follow each other leave no gap, so a name that is created after
// the cut belongs to exactly one of them.
package cut
