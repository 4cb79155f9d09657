package alerttype

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestManualListsAllTypes(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/alerts.md")
	if err != nil {
		t.Fatal(err)
	}

	var want strings.Builder
	for _, one := range All() {
		fmt.Fprintf(&want, "| `%s` | %s | %s |\n", one.Name, one.Meaning, one.Remedy)
	}

	if _, got, _ := strings.Cut(string(page), "| remedy |\n| --- | --- | --- |\n"); got != want.String() {
		t.Errorf("docs/reference/alerts.md has the rows\n%s\nwant\n%s", got, want.String())
	}
}

func TestCheck(t *testing.T) {
	for name, want := range map[string]string{
		"backup_failed": "<nil>",
		"old_mistake":   "<nil>",
		"backup_faild":  `did you mean "backup_failed"?`,
		"Node-Offline":  `did you mean "node_offline"?`,
		"":              "is not a type of alert",
	} {
		if got := Check([]string{name}, []string{"old_mistake"}); !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%q: got %v, want %s", name, got, want)
		}
	}
}
