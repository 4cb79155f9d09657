package contract_test

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"bcm/internal/test/sesamsim/contract"
)

func TestRequests(t *testing.T) {
	for request, want := range map[string]string{
		`POST backups/updateTask {"backupTask":{"name":"t","client":{"id":1}}}`: "",
		`POST backups/updateTask {"name":"t","client":{"id":1}}`:                "must have the form",
		`POST backups/updateTask {"backupTask":{"name":"t"}}`:                   "client is required",
		`POST backups/createTask {"backupTask":{"name":"t","client":"c"}}`:      "name is required",
		`POST backupevents/update {"id":1,"object":"t"}`:                        "mediaPool is required",
		`POST backupevents/create {"object":"t","followUp":"x"}`:                "followUp is not in the table",
		`POST backups/start {"taskName":"t"}`:                                   "must have the form",
		`POST externalgroups/1/groups ["ADMIN"]`:                                "must have the form",
		`POST externalgroups/1/groups [["ADMIN"]]`:                              "",
		`POST clients/delete {"id":1}`:                                          "must have the form",
		`POST clients/delete 1`:                                                 "",
		`POST media/create {}`:                                                  "is not in the table",
	} {
		words := strings.SplitN(request, " ", 3)
		body := strings.NewReader(words[2])
		r, err := http.NewRequestWithContext(t.Context(), words[0], contract.Prefix+words[1], body)
		if err == nil {
			err = contract.CheckRequest(r)
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", request, err, want)
		}
	}
}

func TestManualNamesEachGuess(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/sesam-calls.md")
	if err != nil {
		t.Fatal(err)
	}

	_, guesses, _ := strings.Cut(string(page), "## Which calls are guesses")
	for _, c := range contract.Calls() {
		wanted := []string{"the whole call"}
		if c.Source != "" {
			wanted = nil
			for _, member := range c.Guessed {
				wanted = append(wanted, "`"+member+"`")
			}
		}

		said := guessesAbout(guesses, strings.TrimPrefix(c.Path, contract.Prefix))
		for _, text := range wanted {
			if !strings.Contains(said, text) {
				t.Errorf("the manual doesn't mark %s of %s as a guess", text, c.Path)
			}
		}
	}
}

// guessesAbout returns the second cells of the rows whose first cell names a call or its resource.
func guessesAbout(table, call string) (text string) {
	resource, _, _ := strings.Cut(call, "/")
	for row := range strings.Lines(table) {
		cells := strings.Split(row, "|")
		if len(cells) < 3 {
			continue
		}

		names := strings.Split(cells[1], "`")
		if slices.Contains(names, call) || slices.Contains(names, resource) && resource != "backups" {
			text += cells[2]
		}
	}

	return text
}
