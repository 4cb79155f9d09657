// Package restore restores files from a snapshot in an open repository. [Run] selects the entries,
// walks their directories, and downloads the files with several goroutines. Package target decides
// what happens to existing files, and writes to the disk.
//
// # Divided restores
//
// The run's own node, the coordinator, creates the directories that are too large for one part, and
// cuts their entries into ranges of names. It writes this plan into a workspace, a temporary directory
// in the target. A reader ([RunPart]) that finds the plan with the right checksum sees the same target.
// It claims its part, restores the ranges, and writes a report into the workspace.
//
// Readers leave hard links, failed entries and the attributes of the directories above them to the
// coordinator. The coordinator then does this work, repeats the parts that have no report, and finishes
// the upper directories. It doesn't look at the other files again.
//
// A reader that was given up stops writing when it finds its claim removed. It checks that before
// each change, but at most once a second. So a process that is stopped right after a check can still
// make one change for each of its goroutines when it continues.
package restore
