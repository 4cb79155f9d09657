// Package attributes contains the attributes of files that kopia doesn't store: extended
// attributes, access control lists, the types of special files, hard links, and the names of
// owners. A backup reads them from the source and stores them beside the files in the snapshot;
// a restore converts the owners to those of its host.
//
// It doesn't import kopia.
package attributes
