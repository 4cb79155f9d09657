package bytesize

import (
	"fmt"
	"strconv"
)

const (
	unit     = 1024
	prefixes = "KMGTPE"
)

// Format formats a number of bytes with a binary unit and three digits, such as "119 MiB". The
// console has the same rules.
func Format(n int64) string {
	if n < 0 {
		return "-" + Format(-n)
	}
	if n < unit {
		return strconv.FormatInt(n, 10) + " B"
	}

	value, prefix := float64(n)/unit, 0
	for value >= 999.5 && prefix < len(prefixes)-1 {
		value /= unit
		prefix++
	}

	digits := 0
	switch {
	case value < 9.995:
		digits = 2
	case value < 99.95:
		digits = 1
	}

	return fmt.Sprintf("%.*f %ciB", digits, value, prefixes[prefix])
}
