package command

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// ReadPEM reads a PEM file, or standard input for "-". It returns "" only if no file is named.
func ReadPEM(cmd *cobra.Command, file string) (string, error) {
	if file == "" {
		return "", nil
	}

	in, err := OpenInput(cmd, file)
	if err != nil {
		return "", usage.Errorf("%v", err)
	}
	defer in.Close()

	text, err := textfile.ReadPEMFrom(in, file)
	if err != nil {
		return "", usage.Errorf("%v", err)
	}
	if len(text) == 0 {
		return "", usage.Errorf("%s is empty; give a PEM file", file)
	}

	return string(text), nil
}
