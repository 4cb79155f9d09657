// Package s3server gives tests buckets on real S3 servers, keys with few rights, and a proxy that
// injects faults. The tests of a process share one server, which ends with the process.
package s3server
