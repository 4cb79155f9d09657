// Package restore restores files from a snapshot in an open repository. [Run] selects the entries,
// walks their directories, and downloads the files with several goroutines. Package target decides
// what happens to existing files, and writes to the disk.
//
// # Order of changes
//
// A restore may stop at any moment, so it destroys nothing before the replacement is on the disk:
//
//  1. An exact restore checks the backup for damage. Each restore checks the room in the target. A dry run, the
//     rehearsal, finds what the restore will replace or remove, and the undo backup stores that.
//  2. Files are written under temporary names, flushed in batches, and then renamed.
//  3. If all files are restored and flushed, an exact restore removes the extra ones.
//  4. Directories replace files, and files replace directories. Until then they have temporary names.
//  5. Directories get their attributes, and each file system is flushed.
//
// # Divided restores
//
// The run's own node, the coordinator, creates the directories that are too large for one part, and
// cuts their entries into ranges of names. It writes this plan into a workspace, a temporary directory
// in the target. A reader ([RunPart]) that finds the plan with the right checksum sees the same target.
// It claims its part, restores the ranges, and writes a report into the workspace.
//
// Readers leave hard links, failed entries, steps 3 and 4, and the attributes of the directories above
// these to the coordinator. The coordinator then does this work, repeats the parts that have no report, and
// finishes the upper directories. It doesn't look at the other files again.
//
// A reader that was given up stops writing when it finds its claim removed. It checks that before
// each change, but at most once a second. So a process that is stopped right after a check can still
// make one change for each of its goroutines when it continues.
package restore
