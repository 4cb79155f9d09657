package command

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
)

// rowsPerTable is how many rows of a long list are held and aligned at once.
const rowsPerTable = 50_000

// PrintAll prints a list that the API sends in one response, however long it is. If the response
// breaks off, the output ends early and the exit code reports the error.
func (l Listing[T]) PrintAll(a *App, cmd *cobra.Command, res Response, o Output) error {
	defer res.Body.Close()

	if o.JSON || o.Quiet {
		return l.streamItems(cmd, res.Body, o)
	}

	var table Page
	err := forEachItem(res.Body, func(item json.RawMessage) error {
		if len(table.Items) == rowsPerTable {
			if err := l.Print(a, cmd, o, table); err != nil {
				return err
			}
			table.Items = nil
		}

		table.Items = append(table.Items, item)
		return nil
	})
	if err != nil {
		return err
	}

	return l.Print(a, cmd, o, table)
}

// streamItems prints the items of a response for programs.
func (l Listing[T]) streamItems(cmd *cobra.Command, body io.Reader, o Output) error {
	o.Quiet = o.Quiet && !o.JSON
	out := bufio.NewWriter(cmd.OutOrStdout())
	rows := 0

	err := forEachItem(body, func(item json.RawMessage) error {
		rows++
		return l.streamRow(out, listOptions{Output: o}, item, rows == 1)
	})

	return endStream(out, o, rows, err)
}

// forEachItem calls visit for each item of a list while it reads the response.
func forEachItem(body io.Reader, visit func(json.RawMessage) error) error {
	decoder := json.NewDecoder(body)
	_, err := decoder.Token()
	for err == nil && decoder.More() {
		var field json.Token
		if field, err = decoder.Token(); field != "items" {
			err = errors.Join(err, decoder.Decode(new(json.RawMessage)))
			continue
		}

		var start json.Token
		if start, err = decoder.Token(); start == nil { // null: there are none
			continue
		}

		for decoder.More() {
			var item json.RawMessage
			if err := decoder.Decode(&item); err != nil {
				return fmt.Errorf("reading the response: %w", err)
			}
			if err := visit(item); err != nil {
				return err
			}
		}

		_, err = decoder.Token()
	}

	if err == nil {
		_, err = decoder.Token()
	}
	if err != nil {
		return fmt.Errorf("reading the response: %w", err)
	}

	return nil
}
