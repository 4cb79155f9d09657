package cluster

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func portFlag(cmd *cobra.Command, port *string) {
	cmd.Flags().StringVar(port, "port", "rest", "port of a SEP sesam server: rest or data")
}

func certRelease(a *command.App) *cobra.Command {
	var port string
	var yes bool
	cmd := &cobra.Command{
		Use:   "release SERVER",
		Short: "Leave the certificate of a SEP sesam server to the server itself",
		Long: `Leave the certificate of a SEP sesam server to the server itself. The cluster drops its
copy of the key, and no longer renews or restores the certificate. It still watches its
end. Nothing changes on the server.

With '*', servers that are added later no longer get the certificate for all servers.`,
		Example: "  bcm cert release sesam-1\n  bcm cert release '*' --port data",
		Args:    usage.Args("SERVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			servers := args[0]
			if servers == "*" {
				servers = "servers that are added later"
			}
			if err := a.Confirm(cmd, yes, "stop installing the certificate of %s", servers); err != nil {
				return err
			}

			body := client.CertificateRelease{Node: args[0], Port: &port}
			if _, err := command.Read(a.API().ReleaseCertificate(cmd.Context(), nil, body)); err != nil {
				return err
			}

			_, err := fmt.Fprintf(cmd.OutOrStdout(), "the cluster only watches the %s port of %s\n", port, servers)
			return err
		},
	}

	portFlag(cmd, &port)
	command.YesFlag(cmd, &yes)

	return cmd
}

// portFields returns the state of each port that should present a certificate.
func portFields(c client.Certificate) (fields []format.Field) {
	if c.Port != nil {
		fields = append(fields, format.Field{"Purpose", certPurpose(c)})
	}

	for _, port := range format.Value(c.Servers) {
		status := format.WithReason(port.Status, format.Value(port.Reason))
		fields = append(fields, format.Field{"On " + port.Server, status})
	}

	if c.LeftOut != nil {
		fields = append(fields, format.Field{"Left out", strings.Join(*c.LeftOut, ", ")})
	}

	return fields
}

// certPurpose returns the roles of a node's certificate, or the port and the source of a server's.
func certPurpose(c client.Certificate) string {
	switch {
	case c.Port == nil:
		return strings.Join(c.Roles, ",")
	case format.Value(c.Observed):
		return *c.Port + " port, own"
	}

	return *c.Port + " port"
}

// reportSharing says which servers have got a shared certificate, and fails unless all have.
func reportSharing(a *command.App, cmd *cobra.Command, c client.Certificate, data []byte, r *command.Output) error {
	if c.LeftOut != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: the certificate is not valid for these servers: %s\n",
			format.Line(strings.Join(*c.LeftOut, ", ")))
	}

	var done, lacking []string
	for _, port := range format.Value(c.Servers) {
		if port.Status == "in-step" {
			done = append(done, port.Server)
		} else {
			lacking = append(lacking, format.Line(port.Server+": "+format.Value(port.Reason)))
		}
	}

	switch {
	case len(lacking) > 0:
		return usage.Unmetf("%d of %d servers use certificate %s; the others get it as soon as possible:\n  %s",
			len(done), len(done)+len(lacking), c.Id, strings.Join(lacking, "\n  "))
	case len(done) == 0:
		return r.Write(cmd, data, "no server uses certificate %s yet; it is kept for later ones", c.Id)
	}

	return r.Write(cmd, data, "certificate %s is in use on %s, valid until %s",
		c.Id, strings.Join(done, ", "), a.Time(c.NotAfter))
}
