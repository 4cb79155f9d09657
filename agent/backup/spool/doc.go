// Package spool holds encrypted data on its way to or from a storage. All transfers of a process share a fixed
// amount of memory. Stripes need a few packs for each storage, so they also use temporary files. These live
// for seconds, and the kernel rarely writes them to the disk.
package spool
