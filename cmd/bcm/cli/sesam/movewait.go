package sesam

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm/sesamclient"
)

// patience is how long a command waits while all its moves wait for a server.
const patience = 45 * time.Second

// follow says what has become of started moves. from is the drained server, or "".
func (f *MoveFlags) follow(a *command.App, cmd *cobra.Command, out io.Writer, plan client.MovePlan, from string) error {
	count := format.Plural(len(movable(plan)), "client")
	if !f.Wait && len(plan.Clients) > 0 {
		fmt.Fprintf(out, "moving %s to %s; see bcm assignment list\n", count, format.Line(plan.To))
		return nil
	}

	moves, err := f.await(a, cmd, plan)
	if err != nil {
		return err
	}

	left := slices.DeleteFunc(slices.Clone(moves), func(m client.ClientMove) bool {
		return m.Status == sesamclient.Done || m.Status == sesamclient.Moved
	})
	if len(left) > 0 || len(moves) < len(movable(plan)) {
		advice := "The moves go on by themselves; see bcm assignment list"
		for _, m := range left {
			advice = cmp.Or(format.Value(m.Advice), advice)
		}

		return usage.Unmetf("%d of %s moved to %s. %s", len(moves)-len(left),
			format.Plural(len(plan.Clients), "client"), plan.To, advice)
	}

	fmt.Fprintf(out, "moved %s to %s\n", count, format.Line(plan.To))
	if from == "" || from == plan.To {
		return nil
	}

	impact, _, err := command.Decode[client.Impact](a.API().GetNodeImpact(cmd.Context(), from, nil))
	if err == nil {
		fmt.Fprintln(out, format.Line(impact.Node+": "+LeftText(format.Value(impact.Server))))
	}

	return err
}

// await prints each change of the moves, and returns them when none goes on.
func (f *MoveFlags) await(a *command.App, cmd *cobra.Command, plan client.MovePlan) ([]client.ClientMove, error) {
	g, err := a.Grid()
	if err != nil {
		return nil, err
	}

	var moves []client.ClientMove
	shown := make(map[string]string)
	for _, c := range movable(plan) {
		shown[c.Id] = ""
	}

	list := command.Query(command.API.ListMoves,
		&client.ListMovesParams{Node: &[]string{plan.To}, Consistent: new(true)})
	begun, lastRunning := a.Now(), a.Now()

	err = a.Poll(cmd.Context(), cmd.ErrOrStderr(), func() (bool, error) {
		page, err := g.Rows(cmd.Context(), list, 0)
		statuses := make(map[string]bool)
		moves = nil

		for _, row := range page.Items {
			var m client.ClientMove
			err = cmp.Or(err, command.Unmarshal(row, &m))
			last, isOurs := shown[m.Id]
			if !isOurs || m.To != plan.To {
				continue
			}

			moves, statuses[m.Status] = append(moves, m), true
			shown[m.Id] = MoveText(m)
			if shown[m.Id] != last && (m.Status != sesamclient.Running || len(shown) == 1) {
				fmt.Fprintln(cmd.ErrOrStderr(), format.Line(m.Client+": "+shown[m.Id]))
			}
		}

		if statuses[sesamclient.Running] || err != nil {
			lastRunning = a.Now()
		}

		goesOn := statuses[sesamclient.Running] || statuses[sesamclient.Waiting] && a.Now().Sub(lastRunning) < patience
		return !goesOn || f.Timeout > 0 && a.Now().Sub(begun) >= f.Timeout, err
	})

	return moves, err
}

// MoveText returns the status of a move with its detail.
func MoveText(m client.ClientMove) string {
	if m.Status == sesamclient.Running {
		return m.Detail
	}
	return strings.TrimSuffix(m.Status+": "+m.Detail, ": ")
}

// LeftText says what still depends on a server.
func LeftText(s client.ServerImpact) string {
	clients := format.Plural(s.Left, "client") + " left to move"
	if s.Left == 0 {
		clients = "no client is left"
	}

	if s.Savesets == 0 {
		return clients
	}

	return clients + "; at least " + format.Plural(s.Savesets, "saveset") +
		" remain, which only this server can restore"
}
