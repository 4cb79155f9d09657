package remains

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"slices"
	"strings"
)

// manifestPrefix begins the ids of the contents that list snapshots.
const manifestPrefix = "m"

// entry is a file, a link or a folder of a snapshot.
type entry struct{ Type, Obj string }

// Snapshots returns the ids of the snapshots of which the copies together have every byte.
func Snapshots(key Key, copies []Copy) map[string]bool {
	return readContents(key, copies, false).snapshots()
}

// Salvageable is like [Snapshots], but also takes contents from the packs out of which prunes have moved them.
func Salvageable(key Key, copies []Copy) map[string]bool {
	return readContents(key, copies, true).snapshots()
}

func (c contents) snapshots() map[string]bool {
	whole := map[string]bool{}
	for id, data := range c {
		if !strings.HasPrefix(id, manifestPrefix) {
			continue
		}

		var manifests struct {
			Entries []struct {
				ID   string
				Data struct{ RootEntry *entry }
			}
		}

		text, err := gzip.NewReader(bytes.NewReader(data))
		if err != nil || json.NewDecoder(text).Decode(&manifests) != nil {
			continue
		}

		for _, m := range manifests.Entries {
			root := m.Data.RootEntry
			if root != nil && !c.lacks(*root) {
				whole[m.ID] = true
			}
		}
	}

	return whole
}

// lacks reports whether any data of an entry, or of those below it, is missing.
func (c contents) lacks(e entry) bool {
	data, ok := c.readObject(e.Obj)
	if !ok || e.Type != "d" {
		return !ok
	}

	var folder struct{ Entries []entry }
	return json.Unmarshal(data, &folder) != nil || slices.ContainsFunc(folder.Entries, c.lacks)
}

// readObject returns an object, which is one content or a list of further objects.
func (c contents) readObject(id string) (data []byte, ok bool) {
	listID, isList := strings.CutPrefix(id, "I")
	if !isList {
		data, ok = c[id]
		return data, ok
	}

	var list struct{ Entries []struct{ O string } }
	text, ok := c.readObject(listID)
	if !ok || json.Unmarshal(text, &list) != nil {
		return nil, false
	}

	for _, e := range list.Entries {
		part, ok := c.readObject(e.O)
		if !ok {
			return nil, false
		}
		data = append(data, part...)
	}

	return data, true
}
