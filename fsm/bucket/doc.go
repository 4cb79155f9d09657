// Package bucket describes storages that keep their blobs in an S3 bucket: what they report, and
// which node the cluster has elected as the owner of a bucket.
//
// Keys, lock mode and lock period are in the storage's own configuration, so that nobody can change
// them through the cluster. The cluster only hears about them, and never about the keys.
package bucket
