// Package nas measures backups of a slow file server: by several readers, by one node with few and
// many reads at once, and by restic.
//
// The server is a FUSE file system that delays every operation. Each backup manager has a mount of
// its own at the same path, as it would on a machine of its own. The source is the limit, not the
// CPU, so more readers are faster even on one small machine. The measurements need root.
package nas
