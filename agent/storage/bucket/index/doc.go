// Package index is a storage node's record of the blobs in its bucket.
//
// The index answers listings without a request, and holds the facts that a bucket's listing lacks:
// checksums, storing times, ends of locks and deletions. It is one bbolt file, so opening it takes
// the same time and memory for any number of blobs. A change is durable when its call returns, and
// concurrent changes share one sync.
//
// An [Object] is one version of a blob. A name has at most one object that isn't deleted. Callers
// hold [Index.Lock] from reading an object until they have changed it, in the bucket and here.
//
// The file has these tables. Keys are "{namespace}/{name}\x00{version}".
//
//	objects  every object
//	ends     the objects that need a lock, by the end of their lock
//	deleted  the keys of deleted objects
//	lost     the keys of lost objects
//	totals   the sums of each namespace
//	values   the version of the format, and small JSON values of the index's users
package index
