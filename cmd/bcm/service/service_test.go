package service

import (
	"os"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/config"
)

// The core dump of a node contains no memory.
func TestNoMemoryInCoreDumps(t *testing.T) {
	const filter = "/proc/self/coredump_filter"

	if err := os.WriteFile(filter, []byte("0x33"), 0); err != nil { // the kernel's default
		t.Skipf("SKIPPED: this system has no filter for core dumps: %v", err)
	}

	var got []byte

	cmd := Command("agent", "", "", false, func(*cobra.Command, config.Config, hclog.Logger) (err error) {
		got, err = os.ReadFile(filter)
		return err
	})

	cmd.SetArgs([]string{"--data-dir", t.TempDir()})

	err := cmd.ExecuteContext(t.Context())
	if err != nil || string(got) != "00000000\n" {
		t.Errorf("got the filter %q and %v, want 00000000", got, err)
	}
}
