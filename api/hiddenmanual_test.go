package api_test

import (
	"bytes"
	"os"
	"testing"
)

func TestManualListsExceptionsOfAccessLists(t *testing.T) {
	manual, err := os.ReadFile("../docs/reference/security.md")
	if err != nil {
		t.Fatal(err)
	}

	for operation, words := range exceptions {
		if !bytes.Contains(manual, []byte(words)) {
			t.Errorf("%s: got a manual without %q, want it among the exceptions", operation, words)
		}
	}
}
