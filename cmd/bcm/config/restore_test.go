package config

import (
	"strings"
	"testing"
)

func TestRestoreFolders(t *testing.T) {
	for dir, wantValid := range map[string]bool{"/srv/restore": true, "restore": false, "": false} {
		c := Default()
		c.Backup.RestoreFolders = []string{dir}

		err := c.validate()
		if valid := err == nil || !strings.Contains(err.Error(), "backup.restore_folders"); valid != wantValid {
			t.Errorf("%q: got the error %v, want valid to be %v", dir, err, wantValid)
		}
	}
}
