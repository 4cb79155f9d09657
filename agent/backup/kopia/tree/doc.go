// Package tree reads and writes the directories of snapshots. They are kopia's directory objects
// with one more field: "bcm" contains the attributes of each entry that kopia doesn't store.
// kopia's own program ignores this field. Names that aren't UTF-8 are escaped.
// Directories of any size are read and written with little memory.
//
// It may import kopia, packages attributes, provider and spill, and packages backup and readahead.
package tree
