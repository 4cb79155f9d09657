package testenv

import (
	"os"
	"testing"
)

// DiskVariable names a temporary folder on a real disk, if the usual one is in memory; see .ci/test.
const DiskVariable = "BCM_TEST_DISK"

// DirOnDisk is like t.TempDir, for a test of something that tmpfs does differently.
func DirOnDisk(t testing.TB) string {
	t.Helper()

	dir, err := os.MkdirTemp(os.Getenv(DiskVariable), "test")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})

	return dir
}
