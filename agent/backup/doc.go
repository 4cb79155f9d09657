// Package backup implements the role backup-manager: on orders of the cluster it makes,
// restores, verifies and deletes backups. With the role backup-client, it makes and restores those
// of one client, on the client's own machine.
//
// An [Engine] does the work. Package bcm/agent/backup/kopia implements it with the kopia
// library; this package doesn't depend on it, so other engines can be added. A snapshot is the
// stored result of a backup. A [Repo] says how to access a repository.
//
// # What a backup contains
//
// A backup contains files, directories and symbolic links with their content, names (any
// bytes), owners, permissions including the setuid, setgid and sticky bits, and modification
// times in nanoseconds. It also contains hard links, extended attributes, access control lists,
// devices, named pipes and sockets. Long runs of zeros are restored as holes.
//
// Unreadable files are left out with a warning. If a source path doesn't exist, the backup
// fails; if other paths of the same source exist, it is a warning.
//
// # The layout of a snapshot
//
// With one source path, the root of the snapshot is that directory's content, or a directory
// with the one file. With several paths, the root has a directory for each, named after the
// last element of the path, or after the whole path with '_' for '/' if two would have the same
// name. For a command, the root has one file with its output.
package backup
