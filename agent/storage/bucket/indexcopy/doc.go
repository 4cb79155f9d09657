// Package indexcopy reads and writes the copy of a storage's index that is kept in its bucket.
//
// A copy is a zstd stream of records, each preceded by its length as a varint. The first record is
// the header in JSON. The others are the objects, in the order of their keys, so that a reader can
// follow a listing of the bucket without holding the copy in memory.
//
// Anybody with the bucket's keys can write a copy. A reader therefore limits the size of records,
// and its caller must not trust their content.
package indexcopy
