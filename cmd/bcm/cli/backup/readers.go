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

// Value returns the value for a request, or nil if the flag is not set.
func (r *ReadersFlag) Value(cmd *cobra.Command) (*client.Readers, error) {
	readers := new(client.Readers)
	switch {
	case !cmd.Flags().Changed("readers"):
		return nil, nil
	case r.text == "auto":
		return readers, readers.FromReaders1("auto")
	}

	count, err := strconv.Atoi(r.text)
	if err != nil || count < 1 {
		return nil, usage.Errorf("--readers %q: write a number such as 4, or auto; 1 turns dividing off", r.text)
	}

	return readers, readers.FromReaders0(count)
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
	case "1":
		return ""
	default:
		return text
	}
}
