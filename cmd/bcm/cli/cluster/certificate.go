package cluster

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func certificates(a *command.App) *cobra.Command {
	var filter client.ListCertificatesParams
	return usage.Group("cert", "Manage the certificates of nodes and servers",
		command.List(a, command.Listing[client.Certificate]{
			Noun:    "certificates",
			Request: command.Query(command.API.ListCertificates, &filter),
			Columns: certColumns,
			ID:      func(c client.Certificate) string { return c.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Node, "node", "filter by node"),
				command.TextFilter(&filter.Kind, "kind", "filter by kind", "member", "https"),
				command.YesNoFilter(&filter.Revoked, "revoked", "true: only revoked certificates; false: only others"),
			},
		}),
		command.Show(a, command.Object[client.Certificate]{
			Noun:    "certificate",
			Request: command.ByRef(command.API.GetCertificate),
			Fields:  certFields,
		}),
		certIssue(a), certImport(a), certRotate(a), certRelease(a), certRevoke(a),
	)
}

func certRevoke(a *command.App) *cobra.Command {
	var r command.Output
	var yes bool
	cmd := &cobra.Command{
		Use:   "revoke CERTIFICATE",
		Short: "Revoke a certificate; its node loses access immediately",
		Args:  usage.Args("CERTIFICATE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.Confirm(cmd, yes, "revoke certificate %s and lock out its node", args[0]); err != nil {
				return err
			}

			data, err := command.Read(a.API().RevokeCertificate(cmd.Context(), args[0], nil))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "certificate %s is revoked", args[0])
		},
	}

	command.YesFlag(cmd, &yes)
	r.Flags(cmd)
	return cmd
}

func certColumns(a *command.App) []format.Column[client.Certificate] {
	return []format.Column[client.Certificate]{
		{Title: "id", Cell: func(c client.Certificate) string { return c.Id }},
		{Title: "kind", Cell: func(c client.Certificate) string { return c.Kind }},
		{Title: "node", Cell: func(c client.Certificate) string { return c.Node }},
		{Title: "roles", Cell: certPurpose},
		{
			Title:    "status",
			Cell:     func(c client.Certificate) string { return c.Status },
			IsStatus: true,
		},
		{Title: "issued", Cell: func(c client.Certificate) string { return a.Ago(c.CreatedAt) }},
		{Title: "expires", Cell: func(c client.Certificate) string { return a.Ago(c.NotAfter) }},
	}
}

func certFields(a *command.App, c client.Certificate) []format.Field {
	fields := []format.Field{
		{"ID", c.Id},
		{"Kind", c.Kind},
		{"Node", c.Node},
		{"Roles", strings.Join(c.Roles, ", ")},
		{"Status", c.Status},
		{"Error", format.Value(c.Error)},
		{"Warning", format.Value(c.Warning)},
		{"Fingerprint", format.Value(c.Fingerprint)},
		{"Valid from", a.Time(c.NotBefore)},
		{"Valid until", a.Time(c.NotAfter)},
		{"Renewal", a.Time(format.Value(c.RenewAt))},
		{"Installed", a.Time(format.Value(c.InstalledAt))},
		{"Revoked", a.Time(format.Value(c.RevokedAt))},
	}

	return append(append(fields, portFields(c)...), format.Field{"PEM", strings.TrimSpace(c.Pem)})
}

func certIssue(a *command.App) *cobra.Command {
	var r command.Output
	var hosts []string
	var port string
	var wait bool
	cmd := &cobra.Command{
		Use:   "issue NODE",
		Short: "Issue an HTTPS certificate for a SEP sesam server or a manager with the cluster's CA",
		Long: `Issue an HTTPS certificate for a SEP sesam server or a manager with the cluster's CA. The
agent on the server's host, or the manager itself, installs it and checks that it is in
use; if not, it restores the old one. The certificate is renewed automatically.

A manager uses it for the host names it contains, and its own certificate for all others.`,
		Example: "  bcm cert issue sesam-1\n  bcm cert issue manager-1 --host backup.example.org",
		Args:    usage.Args("NODE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.PairInput{Node: args[0], Hosts: command.Given(cmd, "host", hosts)}
			body.Port = command.Given(cmd, "port", port)

			return installCertificate(a, cmd, creation(body), "", wait, &r)
		},
	}

	cmd.Flags().StringArrayVar(&hosts, "host", nil,
		"additional host name or IP address for the certificate; may be repeated")
	portFlag(cmd, &port)
	command.WaitFlag(cmd, &wait)
	r.Flags(cmd)

	return cmd
}

func certImport(a *command.App) *cobra.Command {
	var r command.Output
	var cert, key, ca, port string
	var wait bool
	cmd := &cobra.Command{
		Use:   "import NODE... --cert FILE --key FILE",
		Short: "Install your own HTTPS certificate on a SEP sesam server or a manager",
		Long: `Install your own HTTPS certificate on a SEP sesam server or a manager. The PEM file has the
certificate and its intermediate certificates, in any order. It is not renewed
automatically: import a new one in time.

Several servers can share it. '*' stands for all servers for whose names it is valid, also
those that are added later. A server that loses the certificate gets it again.`,
		Example: "  bcm cert import sesam-1 --cert sesam-1.crt --key sesam-1.key\n" +
			"  bcm cert import '*' --cert wildcard.pem --key wildcard.key\n" +
			"  bcm cert import sesam-1 --port data --cert data.crt --key data.key --ca root.pem\n" +
			"  bcm cert import manager-1 --cert chain.pem --key key.pem",
		Args: usage.Args("NODE..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cert == "" || key == "" {
				return usage.Errorf("give --cert and --key: PEM files with the certificate and its private key")
			}

			certPEM, certErr := command.ReadPEM(cmd, cert)
			keyPEM, keyErr := command.ReadPEM(cmd, key)
			caPEM, caErr := command.ReadPEM(cmd, ca)
			if err := cmp.Or(certErr, keyErr, caErr); err != nil {
				return err
			}

			body := client.PairInput{Node: args[0], Certificate: &certPEM, Key: &keyPEM}
			body.Port, body.Ca = command.Given(cmd, "port", port), command.Given(cmd, "ca", caPEM)
			if len(args) > 1 {
				body.MoreNodes = new(args[1:])
			}

			return installCertificate(a, cmd, creation(body), "", wait, &r)
		},
	}

	f := cmd.Flags()
	f.StringVar(&cert, "cert", "", "file with the certificate and its chain")
	f.StringVar(&key, "key", "", `file with the private key; "-" for standard input`)
	f.StringVar(&ca, "ca", "", "file with the CA, which is installed too; only for the data port")
	portFlag(cmd, &port)
	command.WaitFlag(cmd, &wait)
	r.Flags(cmd)

	return cmd
}

func certRotate(a *command.App) *cobra.Command {
	var r command.Output
	var wait bool
	cmd := &cobra.Command{
		Use:   "rotate CERTIFICATE",
		Short: "Replace an HTTPS certificate and its key now, for the same host names",
		Args:  usage.Args("CERTIFICATE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return installCertificate(a, cmd, command.ByRef(command.API.RotateCertificate), args[0], wait, &r)
		},
	}

	command.WaitFlag(cmd, &wait)
	r.Flags(cmd)
	return cmd
}

// creation returns the request for a new certificate.
func creation(body client.PairInput) command.Request {
	return func(ctx context.Context, api command.API, _ string, _ ...command.Editor) (command.Response, error) {
		return api.CreateCertificate(ctx, nil, body)
	}
}

// installCertificate requests a certificate and, if wait is set, waits until the node uses it.
func installCertificate(
	a *command.App,
	cmd *cobra.Command,
	request command.Request,
	ref string,
	wait bool,
	r *command.Output,
) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	c, data, err := command.Decode[client.Certificate](request(cmd.Context(), g.API, ref))
	if err != nil {
		return err
	}

	if c.Warning != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", format.Line(*c.Warning))
	}
	if !wait {
		return r.Write(cmd, data, "certificate %s is being installed on %s", c.Id, c.Node)
	}

	lastDelay := ""
	err = a.Poll(cmd.Context(), cmd.ErrOrStderr(), func() (bool, error) {
		if data, err = command.Read(g.API.GetCertificate(cmd.Context(), c.Id, nil)); err != nil {
			return false, err
		}

		c = client.Certificate{} // absent fields would keep their values
		if err := command.Unmarshal(data, &c); err != nil {
			return false, err
		}
		if c.Status != "installing" {
			return true, nil
		}

		delay := installationDelay(cmd.Context(), g, c.Node)
		if delay != "" && delay != lastDelay {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s; the certificate will be installed afterwards\n", format.Line(delay))
			lastDelay = delay
		}

		return false, nil
	})
	if err != nil {
		return err
	}
	if format.Value(c.Shared) {
		return reportSharing(a, cmd, c, data, r)
	}
	if c.Status == "failed" {
		return usage.Unmetf("certificate %s could not be installed on %s: %s",
			c.Id, c.Node, format.Line(format.Value(c.Error)))
	}

	return r.Write(cmd, data, "%s now uses certificate %s, valid until %s", c.Node, c.Id, a.Time(c.NotAfter))
}

// installationDelay returns why a certificate can't be installed on a node at present, or "" if no
// reason is known.
func installationDelay(ctx context.Context, g *command.Grid, node string) string {
	n, _, err := g.Node(ctx, node)
	if err != nil {
		return "" // the next poll will report it
	}

	hasCarrier := n.Server != nil && n.Server.Carrier != ""
	switch {
	case n.Mode == string(fsm.Maintenance):
		return n.Name + " is in maintenance"
	case n.Status != string(fsm.Online) && !hasCarrier:
		return n.Name + " is " + format.WithReason(n.Status, n.Reason)
	}

	return ""
}
