// Package diskwatch notices that a disk hangs, is read-only, is full or fails. It writes a small file
// every few seconds, so it also notices that on a node that has no work.
package diskwatch
