// Package bucket stores blobs in an S3 bucket. Its [Store] implements [backend.Store].
//
// # The bucket
//
// These objects lie below the configured prefix:
//
//	store                     version of the format, and the ids of the store and its cluster
//	owner                     fence of the node that may change the bucket; see ownerguard.go
//	blobs/{namespace}/{blob}  the plain bytes of a blob; time and checksums are user metadata
//	index/…                   the index snapshot; see package maintenance
//	check/…                   test objects; see package check
//
// # The directory
//
// The node's directory holds nothing that a backup depends on. An empty one is filled from the bucket.
//
//	{dir}/lock      held by the process that serves the directory
//	{dir}/format    marks the directory as that of a bucket
//	{dir}/index.db  names, versions, locks and deletions; see package index
//	{dir}/tmp/…     uploads and downloads in progress; emptied at start
//	{dir}/cache/…   the blobs that every backup reads; see cache.go
//	{dir}/witness   newest state of the cluster that the node has seen
//	{dir}/growth    the stored bytes, hour by hour; see [backend.SpaceTrend]
//
// [backend.Reclaims] keeps its files there, too. Package index lists the states of an object.
//
// # Guarantees
//
// A blob is acknowledged when the bucket has it, with its lock, and the index has recorded it. Blobs are read
// by version, so newer versions and delete markers change nothing. Every byte that is served was compared with
// a checksum, except by [Store.Remains]. An outage is always an error, never a missing blob or a short list. A
// listing also fails while the bucket refuses to return the metadata of an object in the namespace.
//
// A listing of all blobs or all packs asks the bucket first, so that a backup can take it as proof that they
// exist. A repository's key file is never replaced by other content while its namespace has blobs.
//
// A deletion is a note in the index. The object stays until its S3 object lock has ended,
// [Options.KeepDeleted] has passed, and the cluster has given a permit. Until then, its name can only be given to the
// same content: a rebuilt index takes the oldest version of a name for the blob.
//
// The age of blobs is measured by the host's clock, or by the bucket's if the two differ.
//
// No call waits for the bucket longer than [Options.Patience], so that its client gets the reason
// before it gives up the connection. A slow transfer goes on meanwhile, and the repeated call finds
// its result.
package bucket
