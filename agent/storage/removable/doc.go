// Package removable watches the disk of a removable storage, which may be mounted and unmounted at any time.
//
// The node stays online without its disk. It runs in one of two forms, with or without a store, and starts again in the
// same process to change between them. So no file on the disk stays open after a release.
package removable
