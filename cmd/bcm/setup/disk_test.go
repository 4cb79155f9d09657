package setup

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCheckOfLinksLeavesNothing(t *testing.T) {
	for name, leftovers := range map[string][]string{
		"a new disk":             nil,
		"killed before the link": {probeFile},
		"killed after the link":  {probeFile, probeFile + "-link"},
		"killed in the cleanup":  {probeFile + "-link"},
	} {
		t.Run(name, func(t *testing.T) {
			d := &disk{path: t.TempDir()}
			for _, file := range append(leftovers, "photo.jpg") {
				if err := os.WriteFile(filepath.Join(d.path, file), nil, 0o600); err != nil {
					t.Fatal(err)
				}
			}

			if err := d.checkLinks(); err != nil {
				t.Fatal(err)
			}

			entries, err := os.ReadDir(d.path)
			if err != nil || len(entries) != 1 || entries[0].Name() != "photo.jpg" {
				t.Errorf("the disk has %v (%v), want only photo.jpg", entries, err)
			}
		})
	}
}
