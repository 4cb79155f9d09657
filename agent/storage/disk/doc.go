// Package disk stores blobs in a directory. Its [Store] implements [backend.Backend].
//
// # The store
//
// A store is one directory with one file for each blob:
//
//	{dir}/lock                                  held by the process that serves the directory
//	{dir}/format                                version of the store's format
//	{dir}/id                                    ties the store to its node; see [Binding]
//	{dir}/node-id                               id of that node; see [OwnerFile]
//	{dir}/tmp/…                                 uploads in progress; emptied at start
//	{dir}/blobs/{namespace}/{2 hex}/{blob}      64 bytes of header, then the content
//	{dir}/trash/{namespace}/{blob}~{time}       deleted blobs, kept for a while and until a permit
//	{dir}/quarantine/{namespace}/{file}~{time}  damaged files; a full disk removes the healed ones
//	{dir}/mark                                  time of the last upload, to detect a restored older image
//	{dir}/witness                               newest state of the cluster that the node has seen
//	{dir}/ledger                                names of all blobs that should exist, checksums of keys
//	{dir}/clock                                 last reading of the host's clock, and its earlier jumps
//	{dir}/bcm-spare/{number}                    allocated space, given up when the disk is full
//	{dir}/samples                               free space, hour by hour
//	{dir}/scrub-{namespace}.json                position of an unfinished scrub
//	{dir}/release-{namespace}.json              since when the cluster no longer needs a namespace
//	{dir}/tombstones/{namespace}                the reclaim under which a namespace was deleted
//	{dir}/bcm-purged/…                          a namespace that is being deleted; removed at start
//
// The two hex digits are the start of the name's SHA-256. The header holds the storing time,
// the size and the SHA-256 of the content, so copying or touching the files changes neither a
// blob nor its age. An upload is written to tmp, checked against its checksum, synced and
// renamed, and its directory is synced, before the blob is acknowledged or listed. Names, sizes
// and times are also held in memory.
//
// # Versions
//
// The version of a store is in the format file, in the first line of the ledger, and in the
// last byte of each blob's magic number. A program refuses to open anything newer and leaves it
// unchanged. The first release checked none of these: it ignores the file and the line, and
// treats a blob with another magic number as damaged. Therefore a new blob format may be
// written only once the cluster's active version rules out such programs, and should use
// another directory than blobs.
//
// # Guarantees
//
// An acknowledged blob survives a power loss. A blob is either listed and readable as a whole or
// not at all. Blobs are never overwritten, except the one that is [blob.IsReplaceable], whose old
// content is kept like a deleted blob. Only a peer with the right to delete may delete blobs, and
// only once they have reached the minimum age; session markers ([blob.IsSessionMarker]) are exempt.
// A person on the host can waive that for the present blobs; see package giveup.
// Changing the host's clock makes no blob older, and neither does the time for which the storage
// was off, because the two can't be told apart; see [Options.IsRemovable] for the exception.
// Space is reserved before a body is read, so that parallel uploads can't exceed the quota or the
// disk's reserve.
//
// # Damage
//
// A scrub moves damaged files to the quarantine. Their blobs count as lost, as do those that are
// in the ledger but not on disk. Between scrubs, listings and reads notice files that have vanished
// or come back, and a read of a whole blob notices changed content. Storing a lost blob repairs it.
//
// A read error makes a blob lost only if the disk still stores and returns another file. The blob's file
// stays in place, and is served again once it can be read in full. A damaged folder or small file
// is renamed to {name}~{time} and made anew.
//
// The name of a repository's key file is never given to other content, even after the file was lost
// or deleted. Only the purge of the namespace frees it.
//
// If a directory was restored from an older image, neither the files nor the ledger show that
// blobs are missing. The cluster then knows a later mark than the directory has, and orders the
// storage to fetch the missing blobs from another one.
package disk
