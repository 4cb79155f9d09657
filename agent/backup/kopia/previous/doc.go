// Package previous finds the entries that a directory has in earlier snapshots, so that a backup
// can skip unchanged files. It holds small directories in memory, and reads huge ones along with
// the sorted names of the running backup.
package previous
