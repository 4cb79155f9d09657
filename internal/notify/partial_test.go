package notify

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestPendingSurvivesTruncation(t *testing.T) {
	var all []string
	for i := range 100 {
		all = append(all, fmt.Sprintf("%060d@example.org", i))
	}

	for n := 1; n < len(all); n++ {
		stored := describePartial(all, all[:n], strings.Repeat("550: no, ", 500))[:4096]
		if got, _ := PendingAddresses(all, stored); !slices.Equal(got, all[:n]) {
			t.Errorf("got %q, want the first %d addresses", got, n)
		}
	}
}

func TestStoredTexts(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "[a@x b@x c@x]",
		"mail server: refused":                  "[a@x b@x c@x]",
		"delivered to all except a@x, z@x: 550": "[a@x]",
		"delivered only to a@x, b@x: 550":       "[c@x]",
	} {
		if got, _ := PendingAddresses([]string{"a@x", "b@x", "c@x"}, text); fmt.Sprint(got) != want {
			t.Errorf("%q: got %v, want %s", text, got, want)
		}
	}
}
