// Package bucketcmd has the commands for storages in buckets: their reports, the election of an
// owner, and the replacement of a lost owner.
//
// The state names data by the id of the storage that serves it. If the owner of a bucket is
// removed, the data is still there, so its id stays in all repositories. The next node that reports
// the same bucket is elected and takes the place of that id. [RemoveBucket] ends the wait.
package bucketcmd
