// Package storage implements the role backup-storage: it stores blobs for the nodes that the
// cluster authorises, over the protocol of package blob.
//
// # The store
//
// A store is one directory with one file for each blob:
//
//	{dir}/lock                                  held by the process that serves the directory
//	{dir}/format                                version of the store's format
//	{dir}/tmp/…                                 uploads in progress; emptied at start
//	{dir}/blobs/{namespace}/{2 hex}/{blob}      64 bytes of header, then the content
//	{dir}/trash/{namespace}/{blob}~{time}       deleted blobs, kept for a while
//	{dir}/quarantine/{namespace}/{file}~{time}  damaged files, never removed automatically
//	{dir}/mark                                  time of the last upload, to detect a restored older image
//	{dir}/ledger                                names of all blobs that should exist
//	{dir}/clock                                 last reading of the host's clock, and its earlier jumps
//	{dir}/samples                               free space, hour by hour
//	{dir}/scrub-{namespace}.json                position of an unfinished scrub
//	{dir}/release-{namespace}.json              since when the cluster no longer needs a namespace
//	{dir}/tombstones/{namespace}                the release under which a namespace was deleted
//	{dir}/purged/…                              a namespace that is being deleted; removed at start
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
// An acknowledged blob survives a power loss. A blob is either listed and readable as a whole
// or not at all. Blobs are never overwritten, except the one that is [blob.Replaceable], whose
// old content is kept like a deleted blob. Only a peer with the right to delete may delete
// blobs, and only once they have reached the minimum age; session marks ([blob.Ephemeral]) are
// exempt. Changing the host's clock makes no blob older, and neither does the time for which the
// storage was off, because the two can't be told apart. Space is reserved before a body is read,
// so that parallel uploads can't exceed the quota or the disk's reserve.
//
// # Copies
//
// A storage copies a namespace from another storage as an ordinary client with its own
// identity. Existing blobs stay. Fetched blobs are checked against their checksum and keep the
// time at which the source stored them, so that "as of" means the same on every storage. If the
// source has other bytes under an existing name, the copy keeps its own and reports the
// difference. So a compromised source can add to a copy but can't change it.
//
// Blobs that the source no longer has are removed from a copy ("trim") only under these
// conditions, which no backup manager can change:
//
//   - The cluster orders the trim, after a successful prune that it ordered itself,
//     and only while no storage that backups write to has lost blobs.
//   - The blob has reached the minimum age, isn't reported as lost by the source, and
//     isn't one that all reading depends on (kopia.*).
//   - At most a quarter of all bytes is removed, and at least a quarter of the bytes of
//     each kind of blob (data, directories, indexes) stays, unless a user confirms more.
//
// Trimmed blobs can be read "as of" an earlier time for a while, like all deleted ones.
//
// # Old copies
//
// A whole namespace is deleted only after the cluster has released it by name; see [Housekeeper].
// It stays unchanged for as long as a deleted blob is kept, and until all its blobs have reached
// the minimum age. Each new blob ends that countdown, so a compromised cluster can't destroy
// anything sooner than by deleting single blobs.
//
// # Damage
//
// A scrub reads all blobs of a namespace at a limited rate. Damaged files move to the
// quarantine. Their blobs count as lost, as do those that are in the ledger but not on disk.
// Lost blobs are neither listed nor served, so a client sees a missing blob, never a wrong one.
// A repair is a copy that fetches only lost blobs. A blob stops being lost when it is stored
// again, when it is deleted because nothing refers to it, or when a user gives it up. A copy
// also gives up lost blobs that its source neither has nor misses.
//
// If a directory was restored from an older image, neither the files nor the ledger show that
// blobs are missing. The cluster then knows a later mark than the directory has, and orders the
// storage to fetch the missing blobs from another one.
//
// # Access control
//
// A [Table] of grants, derived from the replicated state, defines which node may read, write or
// delete in which namespace. It is replaced as a whole, and has a version and the time of its
// last confirmation. A storage refuses all requests if that is too long ago, because it might
// have missed a revocation.
//
// The package knows nothing about backups: the content of blobs is encrypted, and no storage
// has a key.
package storage
