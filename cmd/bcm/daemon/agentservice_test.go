package daemon

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// The agent's folder has a storage's backups by default.
func TestSecondEnrolmentAdvisesNoDeletion(t *testing.T) {
	text := alreadyJoinedError("h3-agent", "/var/lib/bcm-agent").Error()
	keeps := regexp.MustCompile(`Keep /var/lib/bcm-agent.*backups.*--data-dir`)
	deletes := regexp.MustCompile(`empty|delete|remove`)

	if !keeps.MatchString(text) || deletes.MatchString(text) {
		t.Errorf("got %q, want advice that keeps the folder", text)
	}
}

func TestServiceRunsOnlyItsOwnFolder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(file, []byte("data_dir: /var/lib/bcm-agent\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for dir, isRefused := range map[string]bool{
		"/var/lib/bcm-agent":  false,
		"/var/lib/bcm-agent/": false,
		"/var/lib/second":     true,
	} {
		if err := checkServiceFolder(file, dir); (err != nil) != isRefused {
			t.Errorf("%s: got %v, want a refusal: %v", dir, err, isRefused)
		}
	}
}
