// Package maintenance does the background work of a storage in a bucket. Its [Worker] renews object
// locks, removes deleted blobs, compares the bucket with the index, scrubs, and rebuilds the index
// on an empty machine.
//
// It owns two objects in the bucket. Neither is locked, and neither is trusted:
//
//	index/copy     the index snapshot; see [index.SnapshotWriter]
//	index/session  a random text that changes whenever older index files become outdated
//
// A comparison is one pass over a listing of the bucket and the index. It examines each name on which
// they differ. It adopts an object by adding it to the index as a blob, and reports a change that this
// storage didn't make as a finding of tampering. Package index lists the states of an object.
//
// # Trust
//
// An attacker with the bucket's access keys and the node's directory can add versions, delete markers and
// objects, and can write any index and any index snapshot. A rebuild therefore relies only on facts that the
// bucket decides: which versions exist, their order, and when they arrived.
//
//   - The oldest version of a name is the blob. Only names that get no object lock use the newest version.
//   - An index snapshot saves the request for a blob's metadata until the blob is first read.
//     Within an eighth of the lock period, all of them are compared with the bucket, because a
//     forged end of a lock would prevent its renewal.
//   - An index snapshot never says that a blob is deleted. Deleted blobs come back, and the next
//     prune deletes them again. The backup engine ignores superseded index blobs and checks that packs
//     exist, so it doesn't matter which of them come back.
//   - Reads as of a time see an adopted blob from its arrival in the bucket on. An attacker can add
//     blobs that make a repository unreadable, but not as of a time before the attack.
//
// # Outdated indexes
//
// A new owner compares index/session with its index. If they match and the node stopped cleanly, the
// index is current. Otherwise one listing adopts the objects that the index lacks. If they differ,
// deleted blobs also come back, because another owner may have stored them again.
//
// From then on, the owner knows every upload. Any other change is tampering: it is reported and never
// served. The owner removes delete markers and foreign versions of blobs that it stored itself, so
// that its own versions are current again. It leaves all other foreign objects to the operator.
//
// # Absence
//
// A blob that the bucket reports as missing is lost, but its name stays taken, and no deletion is sent for it.
// It is asked for again after growing pauses, and whenever somebody needs it. Its removal counts as tampering
// only if a listing agrees.
//
// A rebuild keeps objects that the bucket refuses to describe, or that lack their metadata, as lost
// blobs without a checksum, unless the index snapshot has one that fits.
//
// # Locks
//
// An object lock is renewed when between a half and a third of the period is left. The moment depends on a
// hash of the blob and its lock, so the blobs of one large backup spread out further with each round. If the
// bucket refuses to change the mode of a lock, the blob gets the new mode when its lock ends. If the bucket
// refuses even then, all existing blobs keep their mode.
package maintenance
