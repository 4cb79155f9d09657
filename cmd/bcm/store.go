package main

import (
	"cmp"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/cmd/bcm/config"
)

// openStore opens the place where a storage node keeps its blobs.
func openStore(c config.Config, log hclog.Logger) (backend.Store, error) {
	dir := cmp.Or(c.Storage.Dir, filepath.Join(c.DataDir, "storage"))

	return disk.Open(dir, disk.Options{
		MinAge:      c.Storage.MinAge,
		KeepFree:    c.Storage.Reserve,
		KeepDeleted: c.Storage.KeepDeleted,
	}, log)
}
