package source

import (
	"testing"

	"bcm/fsm"
)

func TestPreallocatedDownloadIsNotTorn(t *testing.T) {
	for name, want := range map[string]fsm.OmissionKind{"debian.iso": "", "guest": fsm.TornFile} {
		if got := tornKindOf(name, 40<<20, "\x00"); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
