// Package storage implements the role backup-storage: it stores blobs for the nodes that the
// cluster authorises, over the protocol of package blob.
//
// [Server] serves the blobs, [Role] carries out the cluster's orders, and [Housekeeper] deletes old
// copies. They reach the blobs only through the interfaces of package backend, which the packages
// disk and bucket implement.
//
// # Buckets
//
// A storage in a bucket reports it to the cluster, which elects one owner for each bucket and prefix.
// Only the owner reports space and repositories. Each report is an entry in the replicated log, so
// only trouble is reported at once. The costs of a run follow within a minute, other counters seldom.
//
// # Copies
//
// A storage copies a namespace from another storage as an ordinary client with its own
// identity. Existing blobs stay. Fetched blobs are checked against their checksum and keep the
// time at which the source stored them, so that "as of" means the same on every storage. If the
// source has other bytes under an existing name, the copy keeps its own and reports the
// difference. So a compromised source can add to a copy but can't change it. A source with another
// key for the repository is refused before anything is fetched.
//
// Package contents decides what a copy fetches, and when it deletes ("trims") what a prune has deleted
// on the source. The minimum age of blobs applies here, too.
//
// Trimmed blobs can be read "as of" an earlier time for a while, like all deleted ones.
//
// # The gate
//
// Deleting a blob only moves it into the trash. When it is expired, the storage asks the cluster for a permit, and
// destroys it only with one; see [backend.Permits] and [fsm.GateRequest].
//
// # Old copies
//
// A whole namespace is deleted only after the cluster has reclaimed it by name; see [Housekeeper].
// It stays unchanged for as long as a deleted blob is kept, and until all its blobs have reached
// the minimum age. Each new blob ends that countdown, so a compromised cluster can't destroy
// anything sooner than by deleting single blobs.
//
// # Removable disks
//
// A copy to a removable disk also reads back what it writes, and deletes only what its source has destroyed; see
// turn.go. Package removable decides when the store is open.
//
// # Damage
//
// A scrub reads all blobs of a namespace at a limited rate. Damaged and missing blobs count as
// lost. Lost blobs are neither listed nor served, so a client sees a missing blob, never a wrong
// one. A repair is a copy that fetches only lost blobs. A blob stops being lost when it is stored
// again, when it is deleted because nothing refers to it, or when a user gives it up. A blob that
// the source has lost before it was copied counts as lost in the copy, too.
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
