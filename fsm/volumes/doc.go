// Package volumes answers questions about repositories that continue on further storages: which
// volumes they have, where these can be read, and how they share the quota.
//
// A repository is its own first volume, and keeps all indexes, directories and snapshots there. Each
// further volume has only data packs, and new packs go to the newest one. A further volume is a row
// of the table of repositories with a parent. So it has storages, copies, scrubs and a size of its
// own, and the plans for these treat it like any repository. Clients, backups, leases and the
// password belong to the parent.
package volumes
