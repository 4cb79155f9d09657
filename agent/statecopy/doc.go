// Package statecopy stores copies of the cluster's own state on its storages, so that the
// cluster can be recovered with a passphrase and the directory or bucket of one storage.
//
// The leader does the work; see [Keeper.Run]. A copy is a recovery kit of package kit. It is
// stored in every bucket, and on at least two storages if there are as many, in a namespace
// separate from the repositories. The keeper also deletes old copies.
//
// Regularly the leader rehearses a recovery: it fetches the newest copy from a storage, a bucket if
// there is one, and recovers a manager from it in a temporary directory. The cluster doesn't know
// the passphrase.
// It opens the copy with the copies' private key, which it stores encrypted with the cluster
// key. It also compares the part that the passphrase opens, byte by byte, with the one created
// when the passphrase was set.
//
// The state records the results and when both tasks are due, so a new leader continues where
// the last one stopped.
package statecopy
