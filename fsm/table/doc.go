// Package table is the store under the replicated state: typed tables of rows with
// indexes, search, change tracking, checksums and snapshots. It knows no type of row; the
// packages above it describe each type, called a noun, by a [Schema].
//
// A [Table] is a copy-on-write tree. [Table.Snapshot] returns an immutable copy in
// constant time, so readers never block the writer and never see half a change.
//
// Everything is deterministic: the same changes in the same order give the same rows,
// the same [Sum] and the same snapshot, byte for byte.
package table
