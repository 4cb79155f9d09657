// Package remove deletes trees of files that bcm has made.
//
// People mount and link disks wherever a node needs room, and these disks may have other files. So bcm never empties
// a folder with a fixed name: it removes the entries that it has named itself, and stops at mounts.
package remove
