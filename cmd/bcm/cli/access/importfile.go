package access

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// readImport reads a file of users. It returns an error if any line is invalid.
func readImport(cmd *cobra.Command, file string) ([]importedUser, error) {
	in, err := command.OpenInput(cmd, file)
	if err != nil {
		return nil, fmt.Errorf("reading users: %w", err)
	}
	defer in.Close()

	text, err := textfile.ReadFrom(in, file, maxImportBytes)
	if err != nil {
		return nil, usage.Errorf("%v; nothing was changed", err)
	}

	warn := func(text string) { fmt.Fprintln(cmd.ErrOrStderr(), format.Line(file+": "+text)) }
	read := func(text []byte) ([]importedUser, error) { return parseUsersCSV(text, warn) }
	start := bytes.TrimSpace(text)
	if bytes.HasPrefix(start, []byte("{")) || bytes.HasPrefix(start, []byte("[")) {
		read = parseUsersJSON
	}

	all, err := read(text)
	if err != nil {
		return nil, usage.Errorf("%s: %v; nothing was changed", file, err)
	}
	if len(all) == 0 {
		return nil, usage.Errorf("%s has no users", file)
	}

	for _, n := range all {
		if n.Name == "" || n.Password == "" {
			return nil, usage.Errorf("%s: line %d: a user needs a name and a password; nothing was changed",
				file, n.line)
		}

		if n.Password != strings.TrimSpace(n.Password) { // such as the space after the comma in "ada, secret"
			return nil, usage.Errorf(
				"%s: line %d: the password begins or ends with a space; remove it; nothing was changed",
				file, n.line)
		}
	}

	return all, nil
}

// parseUsersJSON parses JSON objects in an array, or one after the other.
func parseUsersJSON(text []byte) (all []importedUser, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	inArray := bytes.HasPrefix(bytes.TrimSpace(text), []byte("["))
	if inArray {
		if _, err := d.Token(); err != nil {
			return nil, err
		}
	}

	line, offset := 1, 0
	for d.More() {
		start := len(text) - len(bytes.TrimLeft(text[d.InputOffset():], ", \t\n"))
		line = line + bytes.Count(text[offset:start], []byte("\n"))
		offset = start
		n := importedUser{line: line}
		if err := d.Decode(&n); err != nil {
			return nil, fmt.Errorf("line %d: %w", n.line, err)
		}

		n.Groups = append([]string{}, n.Groups...)
		all = append(all, n)
	}

	if inArray {
		if _, err := d.Token(); err != nil {
			return nil, fmt.Errorf("the array is not closed: %w", err)
		}
	}

	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("there is text after the last object")
	}

	return all, nil
}

func parseUsersCSV(text []byte, warn func(string)) (all []importedUser, err error) {
	t, err := readSheet(text, warn, "name", "password", "full_name", "email", "groups", "enabled")
	if err != nil {
		return nil, err
	}

	for _, row := range t {
		n := importedUser{Groups: []string{}, line: row.line}
		for column, cell := range row.cells {
			if err := n.setField(column, cell); err != nil {
				return nil, fmt.Errorf("line %d: %w", row.line, err)
			}
		}

		all = append(all, n)
	}

	return all, nil
}

// setField sets the field for a column.
func (n *importedUser) setField(column, cell string) error {
	switch column {
	case "name":
		n.Name = strings.TrimSpace(cell)
	case "password":
		n.Password = cell
	case "full_name":
		n.FullName = strings.TrimSpace(cell)
	case "email":
		n.Email = strings.TrimSpace(cell)
	case "groups":
		n.Groups = append(n.Groups, splitList(cell, ";\n")...)
	case "enabled":
		word := strings.ToLower(strings.TrimSpace(cell))
		enabled := slices.Contains(yesWords, word)
		disabled := slices.Contains(noWords, word)
		if word != "" && !enabled && !disabled {
			return fmt.Errorf("enabled must be true or false, not %q", cell)
		}
		if word != "" {
			n.Enabled = &enabled
		}
	}

	return nil
}

// splitList splits a text at each of the separators, and leaves out blanks and empty items.
func splitList(text, separators string) (items []string) {
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}

	return items
}

// Spreadsheets write TRUE and FALSE in the user's language.
var (
	yesWords = []string{
		"true", "yes", "1", "wahr", "ja", "vrai", "oui", "verdadero", "verdadeiro", "sí", "sim", "vero", "sì", "waar",
	}
	noWords = []string{"false", "no", "0", "falsch", "nein", "faux", "non", "falso", "não", "onwaar", "nee"}
)
