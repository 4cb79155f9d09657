package manifests

import (
	"encoding/json"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/workload"
)

const tagCursor = "bcm-cursor" // as JSON

// SetCursor adds a cursor to the tags, so that the snapshot can be used without the cluster's state.
func SetCursor(m *snapshot.Manifest, c workload.Cursor) error {
	encoded, err := json.Marshal(c)
	m.Tags[tagCursor] = string(encoded)

	return err
}

// Cursor returns the cursor of a snapshot, or the zero value.
func Cursor(m *snapshot.Manifest) (c workload.Cursor) {
	if json.Unmarshal([]byte(m.Tags[tagCursor]), &c) != nil {
		return workload.Cursor{}
	}
	return c
}
