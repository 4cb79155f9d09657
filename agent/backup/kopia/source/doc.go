// Package source reads what a backup contains: files and directories, or the output of a command.
// kopia walks the directories that this package shows to it. The package decides which files are
// unchanged, stores the content of the others, and notices files that change or move meanwhile.
// The documentation of the engine says why it replaces kopia's own file system access.
//
// It may import the kopia library, packages attributes, provider, tree, exclude and backup.
package source
