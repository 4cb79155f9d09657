// Package cache keeps recently used blobs of a bucket in a directory of limited size.
//
// A file is named after the SHA-256 of its content, so it never becomes outdated. Files aren't
// synced; one that an earlier process wrote is compared with its name before its first use.
package cache
