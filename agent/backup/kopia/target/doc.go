// Package target writes the files of a restore to a directory. It decides what happens to files
// that exist already, sets owners and attributes, and records what the file system doesn't
// support. Outside of the directory, it only creates the missing directories above it.
//
// It doesn't know where the files come from, and imports neither kopia nor packages that do.
package target
