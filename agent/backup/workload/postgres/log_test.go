package postgres

import (
	"io"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestLogOfUnknownFormatIsRefused(t *testing.T) {
	for seed := range byte(20) {
		check := &logCheck{}
		_, err := io.CopyN(&recordScanner{found: check.add}, rand.NewChaCha8([32]byte{seed}), 64*pageSize)
		if err == nil {
			err = check.result()
		}

		if err == nil || !strings.Contains(err.Error(), "unknown format") {
			t.Errorf("seed %d: got %v, want an unknown format", seed, err)
		}
	}
}
