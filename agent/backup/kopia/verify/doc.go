// Package verify checks that the snapshots in an open repository can be restored. [Run] walks their
// directories, reads a percentage of the data, and checks that the storage has the packs of the rest.
//
// # Divided verifications
//
// A part is a range of paths, each of which begins with the name of a client and task. It covers these
// paths in all snapshots of the task. So a file that stays at its path is read once, however many
// snapshots have it. Readers only read data ([RunPart]). Meanwhile, the run's own node, the
// coordinator, walks all directories and checks the packs, which yields the same counts as an undivided
// verification. It reads a part again if the reader has failed or found damage, so the report names
// only damage that this node has seen.
package verify
