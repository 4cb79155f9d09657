// Package probe looks at single entries of an open source, by their paths in a snapshot, and proves
// that two nodes see the same source. It reads no content and writes nothing.
//
// Names prove little: a NAS has several addresses, device numbers differ between machines, and a
// mount may be missing. So a proof consists of inode numbers and change times. Clones of a machine
// have those in common, too, which is why a local file system counts only on the same machine.
package probe
