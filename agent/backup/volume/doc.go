// Package volume presents the volumes of a repository as one namespace of blobs.
//
// A [Router] stores new data packs in the open volumes: the stripes, or else the newest one. All other blobs
// go to the first. It finds a pack by asking all volumes.
// A pack counts as missing only if every volume has answered that it doesn't have it.
//
// The volumes are not fixed when a repository is opened: each operation brings its own [Set], which
// may grow while it runs. So a backup that fills a storage goes on with the next one, and keeps what
// it has stored.
//
// Before the first pack goes to an additional volume, the first volume gets a marker blob with the name
// "bcm.volume.NAMESPACE". A marker of a volume that is not in the set shows that the set is
// outdated, as after the cluster's state was restored. The router then fails instead of calling the
// packs of that volume missing.
package volume
