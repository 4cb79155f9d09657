package notify

import (
	"fmt"
	"net/textproto"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
)

// pendingIn returns who still needs a message of which an older version has stored only the error.
func pendingIn(all []string, text string) []string {
	if partial := (&fsm.Notification{Error: text}).PartialFor(all); partial != nil {
		return partial.Pending
	}
	return all
}

func TestPendingSurvivesTruncation(t *testing.T) {
	var all []string
	for i := range 100 {
		all = append(all, fmt.Sprintf("%060d@example.org", i))
	}

	for n := 1; n < len(all); n++ {
		stored := describePartial(all, all[:n], strings.Repeat("550: no, ", 500))[:4096]
		if got := pendingIn(all, stored); !slices.Equal(got, all[:n]) {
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
		if got := pendingIn([]string{"a@x", "b@x", "c@x"}, text); fmt.Sprint(got) != want {
			t.Errorf("%q: got %v, want %s", text, got, want)
		}
	}
}

func TestResultListsPendingAddresses(t *testing.T) {
	for code, permanent := range map[int]bool{450: false, 550: true} {
		var refused recipientsError
		refused.add(fmt.Errorf("recipient b@x: %w", &textproto.Error{Code: code, Msg: "see rule: 571 "}), "b@x")
		result := resultOf("n1", []string{"a@x", "b@x"}, refused.addresses, &refused)

		n := fsm.Notification{Error: "any words", Partial: result.Partial}
		got := n.PartialFor([]string{"a@x", "b@x", "new@x"})
		if !slices.Equal(got.Pending, []string{"b@x"}) {
			t.Errorf("%d: pending are %q, want only b@x", code, got.Pending)
		}
		if got.Permanent != permanent {
			t.Errorf("%d: permanent is %v, want %v", code, got.Permanent, permanent)
		}
	}
}
