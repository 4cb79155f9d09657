// Package kopia implements a backup engine with the kopia library. It opens repositories, makes
// and reads snapshots, restores and verifies them, and deletes unused data. The packages below it
// do the rest:
//
//   - provider connects kopia with the storage, which has the protocol of package blob
//   - source reads what a backup contains
//   - assemble does the same for the kinds of sources in package workload
//   - chunks cuts the contents of files, and stores them on all cores
//   - inflight decides how many operations may be in flight on a network file system
//   - tree reads and writes the directories of snapshots, and reads their files
//   - attributes contains the attributes of files that kopia doesn't store
//   - fileclass tells whether a file may be encrypted, and screening finds the files that an attack has changed
//   - manifests loads the manifests of snapshots, and finds paths of the client in them
//   - restore selects and downloads the files of a restore
//   - target writes them to the disk
//   - divide spreads a backup over several nodes, and cut divides a tree into ranges of paths
//   - verify checks that snapshots can be restored
//
// All of them except attributes, fileclass, inflight and target import the kopia library. Its version is pinned because
// its API isn't stable.
//
// # How kopia is used
//
// Opening a repository is slow because of the key derivation, so a limited number of
// repositories is kept open. Some of kopia's own files, defaults and functions are not used:
//
//   - The configuration file contains only a storage type and a cache, no address and no
//     secret. The storage is passed in the context.
//   - Retention policies are not used. The one stored in each repository keeps all snapshots
//     forever, because kopia deletes snapshots by policy at each checkpoint, while here the
//     cluster decides what to keep.
//   - The file system access is replaced. Package source reads through open directories and
//     follows no links, keeps names that aren't UTF-8, and treats no file as a placeholder or
//     ignore list and no directory as a cache to skip.
//   - kopia only walks the directories. Package source decides which files are unchanged (also
//     by the inode's change time), and reads and stores the others. It gives kopia the finished
//     directory entry of each file, as kopia expects it from placeholder files.
//   - Directories are read by package tree, because kopia sets the time of a directory to that
//     of the newest file in it. Package restore replaces kopia's restore for the same reason, to
//     report progress, and to make sure that nothing is written outside the target.
//   - Verification is replaced because kopia's doesn't report progress. It reads without a
//     cache.
//   - Read operations open the repository read-only. Otherwise kopia would run maintenance, for
//     which most readers don't have the rights.
//   - Write errors of the storage end a backup. kopia would treat them as errors of the file
//     being read, which may be ignored.
//
// # What kopia doesn't store
//
// Extended attributes, access control lists, hard links, special files and dates outside
// kopia's range are stored in the directory objects, in a field "bcm" of each entry. kopia's
// own program ignores this field and restores such backups without it.
//
// # Data lost by the storage
//
// kopia considers data stored if its index lists it, even if the pack file with the data is
// gone. Later backups of the same data would succeed without storing it. So each backup
// compares the packs in the index with those that the storage lists, uploads data again that
// was in missing or truncated packs, and reports this in a warning. This also repairs older
// snapshots with the same data. The others stay damaged, and a verification lists them.
// A reader that meets changed bytes has the storage check that pack, which then counts as missing.
//
// A file counts as unchanged only if the index has its data. At its end, a backup lists the
// blobs again. If one has gone meanwhile, it verifies its snapshot before it succeeds.
//
// kopia gets the key file from memory, so a remembered one can replace that of the storage.
// Backups and verifications compare the two with each other and with the indexes.
//
// kopia registers its metrics in the default registry of Prometheus, so don't serve that registry.
//
// # Small runs in old or large repositories
//
// A backup remembers four things, and confirms each in every run. In any doubt, it reads everything.
//
//   - Listings: the storage sends only newer blobs, and a digest of all; see [blob.Listings].
//   - Manifests: they are decoded once, and the index says which exist; see [manifests.Cache].
//   - Small indexes: they are joined in the cache, and the storage must list each; see [provider.IndexJoiner].
//   - The packs that the index needs: only new index blobs are read, and the listing must have all packs.
//
// # Cancelling a backup
//
// When the context of a backup ends, kopia finishes the data that it is hashing, and the result
// is stored as an incomplete snapshot from which the next backup continues. After a grace
// period the backup is aborted. Errors that would only occur again, such as missing space or
// rights, abort it at once. A goroutine that is still blocked by a source that doesn't respond
// is left behind; so is a restore whose target doesn't respond.
package kopia
