package backup

import (
	"encoding/json"
	"strconv"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// ReadersFlag is the flag --readers of tasks, restores and verifications.
type ReadersFlag struct{ text string }

// Add adds the flag to a command. work says what the readers do, such as "read the source".
func (r *ReadersFlag) Add(cmd *cobra.Command, work string) {
	cmd.Flags().StringVar(&r.text, "readers", "",
		"number of backup managers that "+work+" together, or auto to divide only large amounts (default 1)")
	command.FlagValues(cmd, "readers", []string{"auto", "1", "2", "4", "8"})
}

// Body adds the value of the flag to a request, if the flag is set.
func (r *ReadersFlag) Body(cmd *cobra.Command, body command.Changes) error {
	switch {
	case !cmd.Flags().Changed("readers"):
		return nil
	case r.text == "auto":
		body["readers"] = r.text
		return nil
	}

	count, err := strconv.Atoi(r.text)
	if err != nil || count < 1 {
		return usage.Errorf("--readers %q: write a number such as 4, or auto; 1 turns dividing off", r.text)
	}

	body["readers"] = count
	return nil
}

// ReadersText formats a number of readers as the flag takes it. It returns "" for a single reader.
func ReadersText(readers client.Readers) string {
	data, err := json.Marshal(readers)
	if err != nil {
		return ""
	}

	switch text := string(data); text {
	case `"auto"`:
		return "auto"
	case "1", "null": // older managers don't send the field
		return ""
	default:
		return text
	}
}
