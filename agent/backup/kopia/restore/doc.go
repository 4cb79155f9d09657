// Package restore restores files from a snapshot in an open repository. [Run] selects the entries,
// walks their directories, and downloads the files with several goroutines. Package target decides
// what happens to existing files, and writes to the disk.
package restore
