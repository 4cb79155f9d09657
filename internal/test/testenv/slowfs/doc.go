// Package slowfs mounts folders as slow file systems, for tests and benchmarks. A [Server] stands
// for a NAS, and each [Mount] for one of its clients: mounts of the same folder have equal inode
// numbers and different device numbers. Only the top of a mount has another inode number than on
// disk. The kernel caches nothing, so each operation is a round trip. Mounting needs root and
// /dev/fuse, and all users may read and write everything in a mount.
//
// The server is a copy of the calling program that this package takes over at its start. A Go
// process that uses its own FUSE mount can deadlock when it polls a file or starts a program, and
// can't be killed while it waits for its own answer. The server unmounts everything when the
// calling program ends.
package slowfs
