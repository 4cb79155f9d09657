package cluster

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/table"
)

func clockShow(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Show the cluster's time, and the nodes whose clocks are wrong",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, data, err := command.Decode[client.ClusterClock](a.API().GetClock(cmd.Context(), nil))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "the manager's clock shows %s\n", table.At(c.Now))
			switch {
			case c.Status == "ahead":
				fmt.Fprintf(out, "the cluster's time is ahead, at %s; "+
					"if the clock is right, take the time back: bcm operator clock confirm\n", table.At(c.Time))
			case c.Before != nil:
				fmt.Fprintf(out, "the time has jumped from %s, so nothing expires; "+
					"if the clock is right, confirm it: bcm operator clock confirm\n", table.At(*c.Before))
			default:
				fmt.Fprintln(out, "the cluster's time needs no confirmation")
			}

			for _, w := range c.WrongClocks {
				offset := time.Duration(w.AheadSeconds) * time.Second
				fmt.Fprintf(out, "%s: %s\n", format.Line(w.Node), fsm.ClockFault(offset))
			}

			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func clockConfirm(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "confirm",
		Short: "Confirm that the leader's clock is right, or take the cluster's time back to it",
		Long: `Confirm that the leader's clock is right. Check the date first: the command is only refused
if the clock of this computer differs from the leader's by more than five minutes.

After a large step of the time, holds end and backups expire again. If the cluster's time is
in the future, it comes back, and the times of backups and schedules come back with it.`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			now := a.Now()
			data, err := command.Read(a.API().ConfirmClock(cmd.Context(), nil, client.ClockInput{Time: &now}))
			if err != nil {
				return err
			}

			r := command.Output{JSON: asJSON}
			return r.Write(cmd, data, "the time is confirmed: it is %s", table.At(now).String())
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}
