package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// Confirm asks for confirmation of a change that can't be undone, unless yes is set.
// Without a terminal it returns an error.
func (a *App) Confirm(cmd *cobra.Command, yes bool, text string, args ...any) error {
	if yes {
		return nil
	}

	what := fmt.Sprintf(text, args...)
	if !a.IsTerminal(cmd.InOrStdin()) {
		return usage.Errorf("%s: this would %s, and there is no terminal to ask on; to confirm, add --yes",
			cmd.CommandPath(), format.Line(what))
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "This will %s. Continue? [y/N] ", format.Line(what))
	answer, err := readLine(cmd.InOrStdin())
	if err != nil {
		return err
	}

	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return errors.New("nothing was changed")
	}

	return nil
}

// YesFlag adds --yes to a command that asks for confirmation.
func YesFlag(cmd *cobra.Command, yes *bool) {
	cmd.Flags().BoolVarP(yes, "yes", "y", false, "don't ask for confirmation")
}

// Ask prints a question and reads the answer.
func (a *App) Ask(cmd *cobra.Command, question string) (string, error) {
	fmt.Fprint(cmd.ErrOrStderr(), question)
	text, err := readLine(cmd.InOrStdin())
	return strings.TrimSpace(text), err
}

// readLine reads one line and no further, because the rest of the input may be for another
// question.
func readLine(r io.Reader) (string, error) {
	var b strings.Builder
	buffer := make([]byte, 1)
	for b.Len() < 4096 {
		n, err := r.Read(buffer)
		if n == 1 {
			if buffer[0] == '\n' {
				return b.String(), nil
			}
			b.WriteByte(buffer[0])
		}

		if errors.Is(err, io.EOF) && b.Len() > 0 {
			return b.String(), nil
		}
		if err != nil {
			return "", fmt.Errorf("no answer: %w", err)
		}
	}

	return "", usage.Errorf("the input is too long")
}

// OpenInput opens a file, or returns standard input for "-".
func OpenInput(cmd *cobra.Command, file string) (io.ReadCloser, error) {
	if file == "-" {
		return io.NopCloser(cmd.InOrStdin()), nil
	}
	return os.Open(file)
}

// PasswordFlag adds the flag for a password file.
func PasswordFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVar(file, "password-file", "", `file with the password in its first line; "-" for standard input`)
}

// Password reads a password from a file or standard input, or asks for it, twice if it is
// new. There is no flag for the password itself, because other users could see it.
func (a *App) Password(cmd *cobra.Command, file, question string, isNew bool) (string, error) {
	switch {
	case file == "-":
		return readPassword(cmd.InOrStdin(), "standard input", isNew)
	case file != "":
		f, err := os.Open(file)
		if err != nil {
			return "", fmt.Errorf("reading the password: %w", err)
		}
		defer f.Close()
		return readPassword(f, file, isNew)
	case !a.IsTerminal(cmd.InOrStdin()):
		flag := "password-file"
		for _, other := range []string{"secret-file", "passphrase-file"} {
			if cmd.Flags().Lookup(flag) == nil {
				flag = other
			}
		}

		return "", usage.Errorf(
			"%s: there is no terminal to ask for the password on; "+
				"use --%s FILE, or --%s - with the password on standard input",
			cmd.CommandPath(), flag, flag)
	}

	first, err := a.askSecret(cmd, question)
	if err != nil || !isNew {
		return first, err
	}

	second, err := a.askSecret(cmd, "Repeat: ")
	if err != nil {
		return "", err
	}
	if first != second {
		return "", usage.Errorf("the two passwords differ; nothing was changed")
	}

	return first, nil
}

func (a *App) askSecret(cmd *cobra.Command, question string) (string, error) {
	fmt.Fprint(cmd.ErrOrStderr(), question)
	text, err := a.ReadSecret(cmd.InOrStdin())
	fmt.Fprintln(cmd.ErrOrStderr())

	if err != nil {
		return "", fmt.Errorf("no password: %w", err)
	}
	if len(text) == 0 {
		return "", usage.Errorf("the password must not be empty")
	}

	return string(text), nil
}

// readPassword reads a password from the first line of a file. A new one must not begin or
// end with a space, because people who read the file would not see it.
func readPassword(r io.Reader, name string, isNew bool) (string, error) {
	text, err := textfile.FirstLine(r, name)
	switch {
	case errors.Is(err, textfile.ErrEmpty):
		return "", usage.Errorf("%s has no password in its first line", name)
	case err != nil:
		return "", fmt.Errorf("reading the password: %w", err)
	case isNew && text != strings.TrimSpace(text):
		return "", usage.Errorf("the password in %s begins or ends with a space; remove it", name)
	}

	return text, nil
}
