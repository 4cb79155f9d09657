package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// stableChecks is how many checks in a row must find all managers healthy, which takes three
// seconds. One check is not enough: a manager that has just stopped counts as healthy until its
// last heartbeat is 1.5 seconds old.
const stableChecks = 7

func raftWait(a *command.App) *cobra.Command {
	var asJSON bool
	var timeout time.Duration
	var managers int

	cmd := &cobra.Command{
		Use:   "wait",
		Short: "Wait until all managers are healthy, so that the next one can be restarted",
		Long: `Wait until the cluster has a leader, and all managers have been healthy voters or spares for
three seconds. Use it after an installation, and between the restarts or upgrades of managers.
In a new cluster, it also waits for as many managers as the answering one's configuration expects.
It waits for the transfers of draining managers, and names other managers that carry some.

If the time runs out, it names the managers that are not ready, and exits with 3.`,
		Example: "  ssh manager-1 systemctl restart bcm-manager && bcm operator raft wait",
		Args:    usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if managers < 1 && cmd.Flags().Changed("managers") {
				return usage.Errorf("--managers %d: give a number of at least 1", managers)
			}
			if timeout <= 0 {
				return usage.Errorf("--timeout %v: give a time such as 90s or 10m", timeout)
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			w := &healthWatch{grid: g, progress: cmd.ErrOrStderr(), managers: managers}
			if err := w.wait(cmd.Context(), a, timeout); err != nil {
				return err
			}

			warnOfTransfers(w.progress, format.Value(w.state.Proxies))
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), w.stateJSON)
			}

			_, err = fmt.Fprintf(cmd.OutOrStdout(), "all managers are healthy; %s may be lost now\n",
				format.Plural(int(w.state.FailureTolerance), "manager"))

			return err
		},
	}

	usage.DurationFlag(cmd.Flags(), &timeout, "timeout", 10*time.Minute, "how long to wait at most")
	cmd.Flags().IntVar(&managers, "managers", 0, "wait for at least this many managers, instead of the expected number")
	command.JSONFlag(cmd, &asJSON)

	return cmd
}

// healthWatch checks the managers until they are healthy.
type healthWatch struct {
	grid     *command.Grid
	progress io.Writer
	managers int // to wait for; 0 for as many as the cluster expects

	state         client.ClusterState // the last answer
	stateJSON     json.RawMessage
	healthyChecks int    // checks in a row that found no obstacle
	obstacle      string // what the last check found
}

func (w *healthWatch) wait(ctx context.Context, a *command.App, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err := a.Poll(ctx, w.progress, func() (bool, error) { return w.check(ctx) })

	switch {
	case !errors.Is(err, context.DeadlineExceeded):
		return err
	case w.obstacle != "":
		return usage.Unmetf("the managers are not ready after %v: %s", timeout, w.obstacle)
	}

	return usage.Unmetf("%v was too short to confirm that the managers are healthy; use a longer --timeout", timeout)
}

// check asks for the state once, and reports whether the wait is over.
func (w *healthWatch) check(ctx context.Context) (done bool, err error) {
	state, data, err := command.Decode[client.ClusterState](w.grid.API.GetCluster(ctx, nil))
	if command.IsTemporary(err) { // the only known manager may be the one that restarts
		w.report(format.Line(err.Error()))
		return false, nil
	}
	if err != nil {
		return false, err
	}

	if state.Term != w.state.Term {
		w.healthyChecks = 0
	}

	w.state, w.stateJSON = state, data
	w.report(format.Line(obstacles(state, w.managers)))

	return w.healthyChecks >= stableChecks, nil
}

// report counts the result of a check, and prints an obstacle if it is new.
func (w *healthWatch) report(obstacle string) {
	if obstacle == "" {
		w.healthyChecks++
	} else {
		w.healthyChecks = 0
	}

	if obstacle != "" && obstacle != w.obstacle {
		fmt.Fprintln(w.progress, "waiting:", obstacle)
	}

	w.obstacle = obstacle
}

// obstacles returns why no manager should be stopped now, or "" if all are ready.
func obstacles(c client.ClusterState, managers int) string {
	var all []string

	if c.Leader == "" {
		all = append(all, "there is no leader")
	}

	if want := cmp.Or(managers, int(format.Value(c.ExpectedManagers))); len(c.Members) < want {
		all = append(all, fmt.Sprintf("the cluster has %d of %d expected managers (see --managers)",
			len(c.Members), want))
	}

	for _, m := range c.Members {
		switch m.Name = cmp.Or(m.Name, "a removed manager"); {
		case format.Value(m.Damaged):
			all = append(all, m.Name+" has a damaged state")
		case format.Value(m.DiskFault) != "":
			all = append(all, m.Name+" can't work: "+*m.DiskFault)
		case format.Value(m.Full) != "":
			all = append(all, "the disk of "+m.Name+" is full")
		case format.Value(m.Clock) != "":
			all = append(all, m.Name+" has a wrong clock")
		case !m.Healthy && m.CutFrom != nil:
			all = append(all, m.Name+" has no link to "+strings.Join(*m.CutFrom, " and "))
		case !m.Healthy:
			all = append(all, m.Name+" is down or catching up")
		case !m.Voter && !format.Value(m.Spare):
			all = append(all, m.Name+" is not a voter yet")
		}
	}

	return strings.Join(append(all, unfinishedDrains(c)...), ", ")
}
