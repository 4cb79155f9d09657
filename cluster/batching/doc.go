// Package batching combines entries that are proposed at the same time.
//
// The leader writes a batch as one record of the log, since each record costs a disk sync and a
// round trip to the followers, however much it contains. A follower sends a batch to the leader in
// one call.
package batching
