package sesam

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// serverEntrances returns the command that opens ports through which a SEP sesam server's own
// clients reach it.
func serverEntrances(a *command.App) *cobra.Command {
	var r command.Output
	var through bool
	var name string
	var ports []string

	cmd := &cobra.Command{
		Use:   "entrances SERVER",
		Short: "Let the clients of a SEP sesam server reach it through the managers",
		Long: `Let the clients of a SEP sesam server reach it through the managers. They need no
knowledge of the cluster.

--passthrough permits this. Each manager then opens the ports given with --port and
forwards connections unchanged to the server's host: to the port the server is registered
with or, as LISTEN:TO, to one of its data ports 11000, 11001 and 11443. --sni sets the
host name that selects the server on the port which all servers share, on managers with
listen.sesam in their configuration.

The server must demand a login on connections from the cluster. While it doesn't, as with
localFullAccess and a node on its host, only the data ports are open.

New values replace the present ones; --port "" closes all ports, and --sni "" removes the
name. To see what to configure on a client, run: bcm server show SERVER`,
		Example: `  bcm server entrances sesam-1 --passthrough --port 18401 --port 11000:11000
  bcm server entrances sesam-1 --sni sesam-1.example.org
  bcm server entrances sesam-1 --passthrough=false`,
		Args: usage.Args("SERVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.NodeChange{
				Passthrough: command.Given(cmd, "passthrough", through),
				Sni:         command.Given(cmd, "sni", name),
			}

			opened, err := parseEntrances(ports)
			if err != nil {
				return err
			}

			body.Entrances = command.Given(cmd, "port", opened)
			if body == (client.NodeChange{}) {
				return usage.Errorf("%s: give at least one of --passthrough, --port and --sni", cmd.CommandPath())
			}

			n, data, err := command.Decode[client.Node](a.API().UpdateNode(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			warnOfClosedPassThrough(a, cmd, n)
			if hasClosedEntrances(n.Server) && !cmd.Flags().Changed("passthrough") {
				return r.Write(cmd, data,
					"entrances of %s are changed, but closed; open them with: bcm server entrances %s --passthrough",
					args[0], args[0])
			}

			return r.Write(cmd, data,
				"entrances of %s are changed; see the settings for clients with: bcm server show %s",
				args[0], args[0])
		},
	}

	f := cmd.Flags()
	f.BoolVar(&through, "passthrough", false, "let the server's own clients connect through the managers")
	f.StringSliceVar(&ports, "port", nil, "port that every manager opens, as LISTEN or LISTEN:TO; may be repeated")
	f.StringVar(&name, "sni", "", "host name that clients use in TLS (SNI)")
	r.Flags(cmd)

	return cmd
}

// loginCheckTimeout is how long commands wait for the managers to check that a server demands a login.
const loginCheckTimeout = 5 * time.Second

// warnOfClosedPassThrough waits for the managers' login checks of a server, and warns unless all have passed.
func warnOfClosedPassThrough(a *command.App, cmd *cobra.Command, n client.Node) {
	ctx, stop := context.WithTimeout(cmd.Context(), loginCheckTimeout)
	defer stop()

	pending := func() bool { return n.Server != nil && format.Value(n.Server.LoginCheckPending) }
	g, err := a.Grid()
	if err == nil && pending() {
		_ = a.Poll(ctx, io.Discard, func() (bool, error) { // after an error, the check counts as pending
			now, _, err := g.Node(ctx, n.Id)
			if err == nil {
				n = now
			}

			return !pending(), err
		})
	}

	warn := func(text string) {
		fmt.Fprintln(cmd.ErrOrStderr(), format.Line("warning: pass-through to "+n.Name+" "+text))
	}

	for _, w := range format.Value(n.Server).Ways {
		managers := slices.Sorted(maps.Keys(w.Closed))
		if w.Way == "passthrough" && len(managers) > 0 {
			warn(fmt.Sprintf("is closed at %s, because %s; for the cure, see: bcm alert list",
				strings.Join(managers, ", "), w.Closed[managers[0]]))
			return
		}
	}

	if pending() {
		warn("works only if the server demands a login, and it has not answered all managers yet; " +
			"check later with: bcm server show " + advice.Quote(n.Name))
	}
}

// hasClosedEntrances reports whether a server has ports or a name that clients can't use, because
// pass-through is off.
func hasClosedEntrances(s *client.SesamServer) bool {
	if s == nil || s.Passthrough {
		return false
	}

	return len(s.Entrances) > 0 || s.Sni != ""
}

// parseEntrances parses ports in the form LISTEN or LISTEN:TO.
func parseEntrances(texts []string) ([]client.Entrance, error) {
	all := []client.Entrance{}
	for _, text := range texts {
		if text == "" {
			continue // --port "" closes all
		}

		listen, to, hasTarget := strings.Cut(text, ":")
		var e client.Entrance
		var err error
		if e.Listen, err = parsePort(listen); err != nil {
			return nil, usage.Errorf("--port %q: write it as LISTEN or LISTEN:TO, such as 18401 or 11000:11000", text)
		}

		if hasTarget {
			n, err := parsePort(to)
			if err != nil {
				return nil, usage.Errorf("--port %q: write it as LISTEN or LISTEN:TO, such as 18401 or 11000:11000",
					text)
			}

			e.To = &n
		}

		all = append(all, e)
	}

	return all, nil
}

func parsePort(text string) (int64, error) { return strconv.ParseInt(text, 10, 32) }

// accessPathTitle returns the label of one way to reach a server.
func accessPathTitle(w client.Way, ports []client.Entrance) string {
	switch w.Way {
	case "passthrough":
		return "Base address"
	case "sni":
		return "By name"
	case "data":
		for _, e := range ports {
			if e.Listen == w.Listen && e.To != nil && *e.To != w.Listen {
				return fmt.Sprintf("Data %d:%d", e.Listen, *e.To)
			}
		}
		return fmt.Sprint("Data ", w.Listen)
	default:
		return fmt.Sprint("Port ", w.Listen)
	}
}

// accessPathText returns the addresses to configure on a client, and the managers on which this
// access path is closed.
func accessPathText(w client.Way) string {
	lines := slices.Clone(w.At)
	switch {
	case len(lines) == 0:
	case w.Way == "passthrough":
		lines = append(lines, "programs with Basic login can use any of these, whichever manager leads")
	case w.Way == "sni":
		lines = append(lines, "the name must resolve to the managers")
	}

	for _, manager := range slices.Sorted(maps.Keys(w.Closed)) {
		lines = append(lines, fmt.Sprintf("not at %s: %s", manager, w.Closed[manager]))
	}

	return strings.Join(lines, "\n")
}
