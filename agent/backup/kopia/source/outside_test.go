package source

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFolderThatVanishesInTheWalk(t *testing.T) {
	for _, stillListed := range []bool{false, true} {
		dir, vanished := t.TempDir(), false
		found := containsFile(filepath.Dir(dir), func(at string, _ bool) bool {
			if at != dir || vanished {
				return false
			}

			vanished = true
			err := os.Remove(dir)
			if err == nil && stillListed {
				err = os.Symlink("unmounted", dir)
			}
			if err != nil {
				t.Fatal(err)
			}

			return false
		})

		if found != stillListed {
			t.Errorf("its parent lists it: %t; it may have files: %t", stillListed, found)
		}
	}
}
