package command

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/calendar"
)

// Given returns the value for an optional field, or nil if its flag was not set.
func Given[T any](cmd *cobra.Command, flag string, value T) *T {
	if !cmd.Flags().Changed(flag) {
		return nil
	}
	return &value
}

// GivenList is like [Given]. It sends an empty list as [], because null changes nothing.
func GivenList(cmd *cobra.Command, flag string, values []string) *[]string {
	return Given(cmd, flag, append([]string{}, values...))
}

// Optional returns the value for an optional field, or nil for the zero value.
func Optional[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}

	return &value
}

// CheckChange returns an error if the body of an update changes nothing.
func CheckChange[B comparable](cmd *cobra.Command, body B) error {
	if Optional(body) == nil {
		return usage.Errorf("%s: nothing to change; see %s --help", cmd.CommandPath(), cmd.CommandPath())
	}
	return nil
}

// Nested has the fields of a body that commands build with the managers' own types instead of the
// generated ones.
type Nested struct {
	Source    *fsm.Source      `json:"source,omitempty"`
	Retention *fsm.Retention   `json:"retention,omitempty"`
	Bandwidth *[]fsm.Bandwidth `json:"bandwidth,omitempty"`
	Calendar  *[]calendar.Rule `json:"calendar,omitempty"`
}

// MergeInto sets the fields in a body of any type.
func (n Nested) MergeInto(body any) error {
	data, err := json.Marshal(n)
	if err != nil {
		return err
	}

	return json.Unmarshal(data, body)
}

// Add adds the fields to the body of a request. Pass it to a method of [API] as the last argument.
func (n Nested) Add(_ context.Context, req *http.Request) error {
	var fields map[string]json.RawMessage
	if err := json.NewDecoder(req.Body).Decode(&fields); err != nil {
		return err
	}

	if err := n.MergeInto(&fields); err != nil {
		return err
	}

	data, err := json.Marshal(fields)
	req.ContentLength = int64(len(data))
	req.Body = io.NopCloser(bytes.NewReader(data))
	req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }

	return err
}
