package command

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// PrintJoin prints the line with which a machine joins: the given one, or else the command for an installed bcm. With
// the flags of [Output], it prints the JSON in data, or the token.
func (a *App) PrintJoin(cmd *cobra.Command, made client.MadeJoinToken, data []byte, machine, line string) error {
	out := cmd.OutOrStdout()

	switch {
	case cmd.Flag("json").Value.String() == "true":
		return format.JSON(out, json.RawMessage(data))
	case cmd.Flag("quiet").Value.String() == "true":
		line = made.Token
	default:
		fmt.Fprintf(cmd.ErrOrStderr(), "valid until %s; run this as root on %s:\n", a.Time(made.ExpiresAt), machine)
	}

	_, err := fmt.Fprintln(out, format.Clean(cmp.Or(line, made.ServiceCommand)))
	return err
}

// InstallLine returns the line that also installs bcm, if the output goes to a terminal. Released scripts read a
// command of bcm from a pipe; for them it returns "", and says where the line is.
func (a *App) InstallLine(cmd *cobra.Command, made client.MadeJoinToken, o Output) string {
	line := format.Value(made.InstallCommand)
	printsCommand := !o.JSON && !o.Quiet
	isPipe := !a.IsTerminal(cmd.OutOrStdout())
	if line == "" || !printsCommand || !isPipe {
		return line
	}

	fmt.Fprintln(cmd.ErrOrStderr(), "note: the following command needs an installed bcm. "+
		"The line that also installs it appears on a terminal, and as install_command with --json")

	return ""
}
