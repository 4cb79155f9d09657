package cluster

import (
	"fmt"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func nodeAccept(a *command.App) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   "accept NODE HOST",
		Short: "Confirm that a node has moved to another machine",
		Long: `Confirm that HOST, the machine on which a node runs now, is the right one and no clone.
The backups that it has made then count, and the former machine counts as a clone.

To see both machines, run: bcm node show NODE`,
		Args: usage.Args("NODE", "HOST"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.NodeChange{AcceptMachine: &args[1]}
			data, err := command.Read(a.API().UpdateNode(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "%s is now the machine of node %s", args[1], args[0])
		},
	}

	r.Flags(cmd)
	return cmd
}

func machineText(n client.Node) string {
	text := command.MachineText(n.Machine)
	if !format.Value(n.Disputed) || n.Machine == nil {
		return text
	}

	text += ", which may be a clone"
	if n.FormerMachine != nil {
		text += " of " + command.MachineText(n.FormerMachine)
	}

	return fmt.Sprintf("%s\nif it is the right one: bcm node accept %s %s", text, advice.Quote(n.Name),
		advice.Quote(n.Machine.Host))
}
