package backup

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// CommandFlags are the flags for the commands that a backup runs.
type CommandFlags struct {
	user                                 string
	secrets, secretFiles, removedSecrets []string

	values map[string]string // of the secrets, once they are read
}

// Flags adds the flags to a command.
func (c *CommandFlags) Flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&c.user, "command-user", "",
		`run the commands as this user, such as postgres; "" for the agent's own user`)
	f.StringArrayVar(&c.secrets, "secret", nil,
		"secret environment variable for the commands, such as PGPASSWORD; "+
			"the value comes from this command's environment, or is asked for; may be repeated")
	f.StringArrayVar(&c.secretFiles, "secret-file", nil,
		`NAME=FILE: secret environment variable with its value in the first line of a file; "-" is standard input`)
}

// RemoveFlag adds the flag that removes secrets.
func (c *CommandFlags) RemoveFlag(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&c.removedSecrets, "no-secret", nil, "remove the secret with this name; may be repeated")
}

// Values returns the user and the secrets for a request. Only the first call reads or asks for the secrets.
func (c *CommandFlags) Values(a *command.App, cmd *cobra.Command) (user *string, secrets *map[string]string, _ error) {
	if c.values == nil {
		values, err := c.readSecrets(a, cmd)
		if err != nil {
			return nil, nil, err
		}

		c.values = values
	}

	if len(c.values) > 0 {
		secrets = &c.values
	}

	return command.Given(cmd, "command-user", c.user), secrets, nil
}

func (c *CommandFlags) readSecrets(a *command.App, cmd *cobra.Command) (map[string]string, error) {
	values := make(map[string]string)
	for _, name := range c.removedSecrets {
		values[name] = ""
	}

	for _, name := range c.secrets {
		// The text after = may be the secret itself, so it is not repeated.
		if name, _, given := strings.Cut(name, "="); given {
			return nil, usage.Errorf(
				"%s: --secret %s takes only the name, because other users can see the value in the process list",
				cmd.CommandPath(), name)
		}

		value, err := readSecret(a, cmd, name)
		if err != nil {
			return nil, err
		}

		values[name] = value
	}

	for _, text := range c.secretFiles {
		name, file, ok := strings.Cut(text, "=")
		if !ok || name == "" || file == "" {
			return nil, usage.Errorf("%s: --secret-file %q: write it as NAME=FILE", cmd.CommandPath(), text)
		}

		value, err := a.Password(cmd, file, "", true)
		if err != nil {
			return nil, err
		}

		values[name] = value
	}

	return values, nil
}

// readSecret reads the value of a secret from the environment, or asks for it.
func readSecret(a *command.App, cmd *cobra.Command, name string) (string, error) {
	if value := a.Env(name); value != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "using %s from the environment as a secret\n", format.Line(name))
		return value, nil
	}

	if !a.IsTerminal(cmd.InOrStdin()) {
		return "", usage.Errorf(
			"%s: %s is not set and there is no terminal to ask on; set it, or use --secret-file %[2]s=FILE",
			cmd.CommandPath(), name)
	}

	return a.Password(cmd, "", "Secret "+format.Line(name)+": ", true)
}
