package bytesize

import (
	"fmt"
	"strconv"
	"strings"
)

// Parse parses a size in bytes, with an optional unit (10GiB, 500MB).
func Parse(text string) (int64, error) {
	units := []struct {
		suffix string
		bytes  float64
	}{
		{"kib", 1 << 10}, {"mib", 1 << 20}, {"gib", 1 << 30}, {"tib", 1 << 40}, {"pib", 1 << 50},
		{"kb", 1e3}, {"mb", 1e6}, {"gb", 1e9}, {"tb", 1e12}, {"pb", 1e15},
		{"k", 1 << 10}, {"m", 1 << 20}, {"g", 1 << 30}, {"t", 1 << 40}, {"p", 1 << 50}, {"b", 1}, {"", 1},
	}

	number := strings.ToLower(strings.TrimSpace(text))
	for _, u := range units {
		rest, ok := strings.CutSuffix(number, u.suffix)
		if !ok {
			continue
		}

		n, err := strconv.ParseFloat(strings.TrimSpace(rest), 64)
		if err != nil || !(n >= 0 && n*u.bytes < 1<<62) {
			break
		}

		return int64(n * u.bytes), nil
	}

	return 0, fmt.Errorf("%q: write a size as 500MB or 10GiB", text)
}

// Exact writes a size so that [Parse] returns the same number.
func Exact(n int64) string {
	unit := "B"
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if n == 0 || n%1024 != 0 {
			break
		}
		n, unit = n/1024, larger
	}

	return fmt.Sprint(n, unit)
}
