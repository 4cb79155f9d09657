package fsm_test

import (
	"testing"
	"unsafe"

	"bcm/fsm"
)

// Go adds 8 bytes to each row, and rounds that up to 640 or 704. A million backups make that 61 MiB.
func TestBackupRowStaysSmall(t *testing.T) {
	if size := unsafe.Sizeof(fsm.Backup{}); size > 640 {
		t.Errorf("a backup has %d bytes; put rare fields behind a pointer", size)
	}
}
