package usage

import "testing"

func TestSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "17": 17, "1k": 1024, "1KB": 1000, "1.5KiB": 1536, "2 GiB": 2 << 30, "500MB": 500_000_000, "3b": 3,
	} {
		got, err := Size("quota", text)
		if err != nil || got != want {
			t.Errorf("%q: %d %v, wanted %d", text, got, err, want)
		}
	}

	for _, text := range []string{"", "x", "-1", "1XB", "NaN", "1e30TB", "KB"} {
		if got, err := Size("quota", text); err == nil {
			t.Errorf("%q: %d, wanted an error", text, got)
		}
	}
}
