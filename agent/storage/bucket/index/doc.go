// Package index is a storage node's record of the blobs in its bucket.
//
// The index answers listings without a request, and holds the facts that a bucket's listing lacks: checksums,
// storing times, the ends of S3 object locks, and deletions. It is one bbolt file, so opening it takes the
// same time and memory for any number of blobs. A change is durable when its call returns, and concurrent
// changes share one sync.
//
// An [Object] is one version of a blob. A name has at most one object that isn't deleted. Callers hold the
// name's mutex ([Index.Lock]) from reading an object until they have changed it, in the bucket and here.
//
// # States of an object
//
//	state        fields of Object        served             ends when
//	in use       none of the following   yes                the blob is deleted or lost
//	unverified   Unverified              after one request  the bucket has confirmed its checksum
//	lost         Lost                    no                 it is found, repaired or given up
//	undescribed  Lost is Refused or      no                 the bucket returns its metadata, or it is
//	             NoMetadata                                 repaired or given up
//	deleted      Deleted                 as of earlier      it is revived, or it is removed after
//	                                     times only         KeepDeleted and the end of its lock
//	discarded    Deleted and Discarded   no                 it is revived, or it is removed after the
//	                                                        end of its lock
//	revived      Earlier                 yes                like an object in use
//
// An unverified object is in use, but its checksum comes from an index snapshot, which anybody with the
// bucket's access keys can forge. An undescribed object is lost because only a listing shows it, and a listing
// has no checksums. An object is revived if its blob is stored again with the same content, unless it is lost.
// A removed object is gone from both the bucket and the index.
//
// # The file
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
