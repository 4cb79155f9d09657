// Package inflight decides how many operations may be in flight on a file system. It recognises
// network, cluster and FUSE file systems, whose speed depends on that number, and adapts the number
// to the latency of their server.
package inflight
