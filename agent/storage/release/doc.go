// Package release records which namespaces of a storage the cluster has released for deletion, and
// which were deleted. Disks and buckets use it alike. It keeps these files:
//
//	{dir}/release-{namespace}.json  since when the cluster no longer needs a namespace
//	{dir}/tombstones/{namespace}    the release under which a namespace was deleted
//
// A cluster that goes back to an older state learns from a tombstone that the data has moved. It
// counts only while the namespace is empty.
package release
