package sesam

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/advice"
)

// connectionFlags change how the cluster connects to a SEP sesam server.
type connectionFlags struct {
	address, user, passwordFile, fingerprint, via string
	askPassword, trust, yes                       bool
	ca                                            trustFlags
}

func (in *connectionFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&in.address, "address", "", "URL of a SEP sesam server, such as https://HOST:11401")
	f.StringVar(&in.user, "user", "", "account on the server; needs all rights")
	f.BoolVar(&in.askPassword, "password", false, "ask for the account's password")
	command.PasswordFlag(cmd, &in.passwordFile)
	f.BoolVar(&in.trust, "trust", false, "show the server's present certificate and ask whether to trust it")
	f.StringVar(&in.fingerprint, "fingerprint", "", "SHA-256 fingerprint of the trusted certificate")
	f.StringVar(&in.via, "via", "", "ID or name of the node that connects to the server; '' for any manager")
	in.ca.flags(cmd)
	command.YesFlag(cmd, &in.yes)
	command.FlagNoun(cmd, "user", "account")
	command.FlagNoun(cmd, "via", "node")
}

// addTo adds the values of the flags to a request body, and asks the questions that they raise.
func (in *connectionFlags) addTo(a *command.App, cmd *cobra.Command, ref string, body *client.NodeChange) error {
	body.Address = command.Given(cmd, "address", in.address)
	body.User = command.Given(cmd, "user", in.user)
	body.Fingerprint = command.Given(cmd, "fingerprint", in.fingerprint)
	body.Via = command.Given(cmd, "via", in.via)

	var err error
	if body.TrustedCa, body.TrustedName, body.DataPort, err = in.ca.values(cmd); err != nil {
		return err
	}

	if in.trust {
		address := in.address
		if address == "" {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			n, _, err := g.Node(cmd.Context(), ref)
			if err != nil {
				return err
			}
			if n.Server == nil {
				return usage.Errorf("%s: %s is not a SEP sesam server", cmd.CommandPath(), ref)
			}

			address = n.Server.Address
		}

		fingerprint, err := confirmCertificate(a, cmd, address, in.yes)
		if err != nil {
			return err
		}

		body.Fingerprint = &fingerprint
	}

	if in.askPassword || in.passwordFile != "" {
		password, err := a.Password(cmd, in.passwordFile, "Password of the account on the server: ", false)
		if err != nil {
			return err
		}
		body.Password = &password
	}

	return confirmOtherServer(a, cmd, ref, *body, in.yes)
}

// UpdateCommand returns the command that changes a node or a SEP sesam server.
func UpdateCommand(a *command.App) *cobra.Command {
	var in connectionFlags
	var r command.Output
	var site string
	var labels []string
	var wait bool

	cmd := &cobra.Command{
		Use:   "update NODE",
		Short: "Change a node's site and labels, or the connection to a SEP sesam server",
		Long: `Change a node's site and labels, or the connection to a SEP sesam server: its address,
account, password, trusted certificate, and the node that connects to it. To retry a
server that refused the account, set the password again, even if it is the same. The exit
code is 3 if the connection fails.

If the server is managed, the command asks before it changes the address or the fingerprint;
a script needs --yes.`,
		Example: `  bcm server update sesam-1 --password
  bcm server update sesam-1 --trust
  bcm server update sesam-1 --trust-ca company-root.pem
  bcm server update sesam-1 --via sesam-1-host`,
		Args: usage.Args("NODE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.ExclusiveFlags(cmd, "trust", "fingerprint"); err != nil {
				return err
			}

			var body client.NodeChange
			if err := in.addTo(a, cmd, args[0], &body); err != nil {
				return err
			}

			changesConnection := body != client.NodeChange{}
			body.Site = command.Given(cmd, "site", site)
			pairs, err := usage.Pairs("label", labels)
			if err != nil {
				return err
			}

			body.Labels = command.Given(cmd, "label", pairs)
			if !changesConnection || !wait {
				return command.Update(a, cmd, command.API.UpdateNode, "node", args[0], body, &r)
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			before, _, err := g.Node(cmd.Context(), args[0])
			if err != nil {
				return err
			}

			now, data, err := command.Decode[client.Node](g.API.UpdateNode(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			unchanged := body.Password == nil && sameConnection(before.Server, now.Server)
			return awaitServer(a, cmd, data, unchanged, &r)
		},
	}

	in.flags(cmd)
	cmd.Flags().StringVar(&site, "site", "", "site of the node")
	cmd.Flags().StringSliceVar(&labels, "label", nil,
		`label as name=value; replaces the present labels; may be repeated; "" removes all`)
	connectionWaitFlag(cmd, &wait)
	r.Flags(cmd)

	return cmd
}

// connectionWaitFlag adds --wait, which is on by default.
func connectionWaitFlag(cmd *cobra.Command, wait *bool) {
	cmd.Flags().BoolVarP(wait, "wait", "w", true,
		"wait for the first connection to the server; exits with 3 if it fails")
}

// connectionTimeout bounds the wait for a server. It is longer than a connection takes to time
// out.
const connectionTimeout = 30 * time.Second

// sameConnection reports whether two versions of a server use the same connection, which is then
// not tested again.
func sameConnection(a, b *client.SesamServer) bool {
	if a == nil || b == nil {
		return false
	}

	sameRoute := a.Address == b.Address && a.Via == b.Via
	sameCA := format.Value(a.TrustedCa) == format.Value(b.TrustedCa) &&
		format.Value(a.TrustedName) == format.Value(b.TrustedName)

	return sameRoute && sameCA && a.User == b.User && a.Fingerprint == b.Fingerprint
}

// awaitServer waits until the cluster has tested the new connection to the server in data, and
// reports the result. If the connection is the same as before, it reports the present
// status.
func awaitServer(a *command.App, cmd *cobra.Command, data []byte, unchanged bool, r *command.Output) error {
	var n client.Node
	if err := command.Unmarshal(data, &n); err != nil {
		return err
	}

	g, err := a.Grid()
	if err != nil {
		return err
	}

	ctx, stop := context.WithTimeout(cmd.Context(), connectionTimeout)
	defer stop()

	changed := n.Index
	err = a.Poll(ctx, cmd.ErrOrStderr(), func() (bool, error) {
		now, answer, err := g.Node(ctx, n.Id)
		if err != nil {
			return false, err
		}

		n, data = now, answer
		testedBefore := unchanged && n.Status != string(fsm.Joining)
		return n.Index > changed || testedBefore, nil
	})

	timedOut := ctx.Err() != nil && cmd.Context().Err() == nil
	switch {
	case err != nil && !timedOut:
		return err
	case err != nil:
		err = usage.Unmetf("server %s has not been contacted yet; check later with: bcm server show %s", n.Name,
			advice.Quote(n.Name))
	case n.Status != string(fsm.Online):
		err = usage.Unmetf(
			"server %s belongs to the grid, but %s; fix the connection with: "+
				"bcm server update %s --password, --trust, --address or --via",
			n.Name, format.WithReason(n.Status, n.Reason), advice.Quote(n.Name))
	default:
		warnOfClosedPassThrough(a, cmd, n)
		if cmd.Flags().Changed("address") && !unchanged {
			warnOfFailingFeatures(a, cmd, n)
		}
	}

	if err != nil && !r.JSON && !r.Quiet {
		return err
	}

	return errors.Join(err, r.Write(cmd, data, "server %s is connected; list its objects with: bcm server objects %s",
		n.Name, advice.Quote(n.Name)))
}
