package usage

import (
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// jsonError is an error as programs get it.
type jsonError struct {
	Message   string       `json:"message"`
	Code      string       `json:"code"` // that of the API, or else usage, unmet or failed
	Fields    []fieldError `json:"fields,omitempty"`
	RequestID string       `json:"request_id,omitempty"`
}

type fieldError struct {
	Field   string `json:"field"`
	Message string `json:"message"`
}

// ReportError prints the error of a command line: as JSON if it has --json, and otherwise like [PrintError].
func ReportError(w io.Writer, cmd *cobra.Command, args []string, err error) {
	asJSON, _ := cmd.Flags().GetBool("json")
	_, isUsage := errors.AsType[*usageError](err) // the parser may have stopped before the flag
	if !asJSON && (!isUsage || !slices.Contains(args, "--json")) {
		PrintError(w, err)
		return
	}

	codes := map[int]string{ExitFailed: "failed", ExitUsage: "usage", ExitUnmet: "unmet"}
	out := jsonError{Message: err.Error(), Code: codes[ExitCode(err)]}
	if refused, ok := errors.AsType[*fsm.Error](err); ok {
		out.Code = string(refused.Code)
		for _, f := range refused.Fields {
			out.Fields = append(out.Fields, fieldError{f.Field, f.Message})
		}
	}

	if r, ok := errors.AsType[*client.Refusal](err); ok {
		out.RequestID = r.RequestID
	}

	_ = format.JSON(w, map[string]jsonError{"error": out}) // there is nowhere else to report it
}
