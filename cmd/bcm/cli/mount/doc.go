// Package mount shows backups as a read-only file system, with FUSE.
//
// It reads through the HTTP API, so it has the user's rights and no key of a repository. Its only cache is that of
// the kernel.
package mount
