// Package provider lets kopia use the cluster's storage: kopia calls this a storage provider. A
// [Namespace] holds the blobs of one repository. An [Operation] is a backup, a restore or other
// work on the repository; an error of the storage can end it. The package converts the errors
// of kopia and of the storage to those of package backup.
//
// It may import kopia, package backup and those beside the engine, and the storage's client, but no other
// package of the engine.
package provider
