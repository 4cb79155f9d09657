// Package disk backs up a block device as the file disk.raw, and writes any stored image onto one.
package disk
