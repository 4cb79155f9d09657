// Package filename converts between the names of files on a disk, which may have any bytes, and those in a backup,
// which are UTF-8.
package filename
