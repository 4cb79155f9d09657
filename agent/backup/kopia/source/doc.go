// Package source reads what a backup contains: files and directories, or the output of a command.
// kopia walks the directories that this package shows to it. The package decides which files are
// unchanged, stores the content of the others, and notices files that change or move meanwhile.
// The documentation of the engine says why it replaces kopia's own file system access.
// For a divided backup, it reads only what a [DividedBackup] asks for. An [Inspector] looks at single
// entries, and an [IdentityProof] shows that two nodes see the same source.
package source
