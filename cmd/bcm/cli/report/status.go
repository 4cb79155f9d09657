package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/alerttype"
	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// shownAlerts is how many alerts fit on the screen.
const shownAlerts = 5

// gridStatus has the answers of several routes. Those that the user may not read are nil.
type gridStatus struct {
	Stats      *client.GridStats      `json:"stats"`
	Protection *client.ProtectionList `json:"protection"`
	Upcoming   *client.ListUpcoming   `json:"upcoming"`
	Alerts     *client.Alerts         `json:"alerts"`
}

func status(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the whole grid on one screen; exits with 3 if it has problems",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var s gridStatus
			api, ctx := a.API(), cmd.Context()

			err := readInto(&s.Alerts)(api.ListAlerts(ctx, nil))
			if err == nil {
				err = cmp.Or(
					readInto(&s.Stats)(api.GetStats(ctx, nil)),
					readInto(&s.Protection)(api.ListProtection(ctx, &client.ListProtectionParams{Limit: new(1)})),
					readInto(&s.Upcoming)(api.ListUpcoming(ctx, nil)))
			}

			if err != nil {
				return err
			}

			return s.print(a, cmd, asJSON)
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

// readInto decodes a response, unless the user lacks the right for it.
func readInto[T any](to **T) func(command.Response, error) error {
	return func(res command.Response, err error) error {
		data, err := command.Read(res, err)
		if fsm.CodeOf(err) == fsm.Denied {
			return nil
		}
		if err != nil {
			return err
		}

		return json.Unmarshal(data, to)
	}
}

func (s gridStatus) print(a *command.App, cmd *cobra.Command, asJSON bool) (err error) {
	problems := slices.DeleteFunc(slices.Clone(format.Value(s.Alerts).Items), func(alert client.Alert) bool {
		return alert.Severity == "notice"
	})

	if asJSON {
		err = format.JSON(cmd.OutOrStdout(), s)
	} else {
		err = format.Fields(cmd.OutOrStdout(), append(s.fields(a), format.Field{"Problems", s.verdict(problems)}))
	}

	return cmp.Or(err, command.CheckAlerts(problems), s.checkClients())
}

// checkClients returns an error if a client is not protected. Alerts give a new one a day.
func (s gridStatus) checkClients() error {
	counts := format.Value(s.Protection).ByStatus
	if n := counts["unprotected"] + counts["at_risk"]; n > 0 {
		return usage.Unmetf("%s unprotected or at risk; see bcm protection list", format.Plural(n, "client"))
	}

	return nil
}

// verdict lists the problems. It says "none" only if it has seen the alerts and the clients.
func (s gridStatus) verdict(problems []client.Alert) string {
	unscheduled := format.Value(s.Protection).ByStatus["unscheduled"]

	switch err := s.checkClients(); {
	case len(problems) == 0 && err != nil:
		return err.Error()
	case len(problems) == 0 && unscheduled > 0:
		return format.Plural(unscheduled, "client") + " without a running schedule; see bcm protection list"
	case len(problems) == 0 && (s.Alerts == nil || s.Protection == nil):
		return "not known, since you may not read the alerts or the protection of clients"
	}

	return problemsText(problems)
}

func (s gridStatus) fields(a *command.App) (all []format.Field) {
	if st := s.Stats; st != nil {
		day := st.Backups.Last24h
		all = []format.Field{
			{"Managers", fmt.Sprintf("%d, led by %s; %d may fail",
				st.Cluster.Managers, cmp.Or(st.Cluster.Leader, "none"), st.Cluster.FailureTolerance)},
			{"Nodes", nodesText(st.Nodes)},
			{"Storage", format.Size(st.Storage.Used) + " used, " + format.Size(st.Storage.Free) + " free"},
			{"Backups now", fmt.Sprintf("%d running, %d queued", st.Backups.Running, st.Backups.Queued)},
			{"Last 24 hours", fmt.Sprintf("%d succeeded, %d with warnings, %d failed",
				day.Succeeded, day.Warning, day.Failed)},
		}
	}

	if s.Upcoming != nil {
		all = append(all, format.Field{"Next 24 hours", upcomingText(a, s.Upcoming.Items)})
	}
	if s.Protection != nil {
		all = append(all, format.Field{"Clients", countsText(s.Protection.ByStatus)})
	}

	for _, alert := range format.Value(s.Alerts).Items {
		if alerttype.NoStateCopies.Is(alert.Kind) { // only a notice, but the keys of all backups depend on it
			all = append(all, format.Field{"Passphrase", "not set; a recovery after the loss of all managers " +
				"needs one: bcm operator state-copies set"})
		}
	}

	return all
}

// nodesText counts the nodes by status, and clients that may be away as asleep.
func nodesText(nodes client.NodeStats) string {
	counts := map[string]int64{"asleep": format.Value(nodes.Asleep)}
	maps.Copy(counts, nodes.ByStatus)
	counts["offline"] -= counts["asleep"]

	return countsText(counts)
}

// statusWords keeps "1 left" from being read as "one remains".
var statusWords = strings.NewReplacer("left", "shut down")

// countsText lists numbers by status, the largest first.
func countsText(counts map[string]int64) string {
	var parts []string
	for _, status := range slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), strings.Compare(a, b))
	}) {
		if counts[status] > 0 {
			parts = append(parts, format.Count(counts[status])+" "+statusWords.Replace(status))
		}
	}

	return cmp.Or(strings.Join(parts, ", "), "none")
}

func upcomingText(a *command.App, all []client.Upcoming) string {
	if len(all) == 0 {
		return "the grid starts no task"
	}
	return fmt.Sprintf("%s; the task %s starts %s", format.Plural(len(all), "task"), qualifiedTask(all[0]),
		a.Ago(all[0].At))
}

// problemsText lists the first causes, each with its most harmful consequence.
func problemsText(alerts []client.Alert) string {
	byCause := make(map[string][]client.Alert)
	for _, alert := range alerts {
		cause := format.Value(alert.CausedBy)
		byCause[cause] = append(byCause[cause], alert)
	}

	causes := byCause[""]
	delete(byCause, "")

	var lines []string
	for _, alert := range causes[:min(len(causes), shownAlerts)] {
		if alert.Silence != nil {
			alert.Severity += ", silenced"
		}

		lines = append(lines, format.Line(alert.Severity+": "+alert.Harm))
		if alert.Cause != "" {
			lines = append(lines, "  "+format.Line(alert.Cause))
		}

		saysNothingNew := func(c client.Alert) bool { return c.Harm == alert.Harm && c.Severity == alert.Severity }
		consequences := slices.DeleteFunc(byCause[alert.Id], saysNothingNew)
		if len(consequences) > 0 {
			lines = append(lines, "  ↳ "+format.Line(consequences[0].Severity+": "+consequences[0].Harm))
		}
		if len(consequences) > 1 {
			lines = append(lines, fmt.Sprintf("  ↳ and %d more", len(consequences)-1))
		}
	}

	if len(causes) > shownAlerts {
		lines = append(lines, fmt.Sprintf("%d more; see bcm alert list", len(causes)-shownAlerts))
	}

	return cmp.Or(strings.Join(lines, "\n"), "none")
}
