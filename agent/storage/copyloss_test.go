package storage_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"testing"

	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

func takeLosses(o *fsm.Order) { o.TakeLosses, o.Trim = true, fsm.TrimBounded }

func TestLossTravelsWithACopy(t *testing.T) {
	for name, c := range map[string]struct {
		spoil   func(a *storagetest.Storage)
		remains int
	}{
		"missing":                       {func(a *storagetest.Storage) { noError(t, os.Remove(file(t, a, "p4"))) }, 0},
		"found damaged during the copy": {func(a *storagetest.Storage) { flip(t, a, "p4") }, 9999},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := twoStorages(t, disk.Options{})
			put(t, b, "p-older", []byte("a prune has moved this to p4"))
			c.spoil(a)

			out, err := b.Copy(t.Context(), a, ns, takeLosses)
			noError(t, err)
			wantEqual(t, "lost and trimmed", fmt.Sprint(out.Copy.Lost, out.Copy.Trimmed), "1 0")

			b.Reopen()
			wantEqual(t, "lost after a restart", fmt.Sprint(b.Store.Lost(ns)), "[p4]")

			var remains []byte
			if r, err := b.Store.Remains(t.Context(), ns, "p4", 0, 10_000); err == nil {
				defer r.Close()
				remains, _ = io.ReadAll(r)
			}
			wantEqual(t, "intact bytes", bytes.Count(remains, []byte{4}), c.remains)

			put(t, a, "p4", []byte("back"))
			out, err = b.Copy(t.Context(), a, ns, takeLosses)
			noError(t, err)
			wantEqual(t, "lost and trimmed after the repair", fmt.Sprint(out.Copy.Lost, out.Copy.Trimmed), "0 1")
		})
	}
}
