package daemon

import (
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
