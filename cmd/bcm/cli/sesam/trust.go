package sesam

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// trustFlags say by which CA a server is trusted, and where its data port is.
type trustFlags struct {
	caFile, name string
	dataPort     int64
}

func (in *trustFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&in.caFile, "trust-ca", "", "PEM file of the CA whose certificates for the server are trusted")
	f.StringVar(&in.name, "trust-name", "", "name that these certificates must have (default: host of the address)")
	f.Int64Var(&in.dataPort, "data-port", 0, "TLS data port of the server (default: 11443 beside port 11401)")
}

// values returns the fields of a request. Those of absent flags are nil.
func (in *trustFlags) values(cmd *cobra.Command) (ca, name *string, dataPort *int64, err error) {
	text, err := command.ReadPEM(cmd, in.caFile)

	return command.Given(cmd, "trust-ca", text), command.Given(cmd, "trust-name", in.name),
		command.Given(cmd, "data-port", in.dataPort), err
}

// certificateFields returns the lines about a server's trusted CA, data port and certificates.
func certificateFields(s *client.SesamServer) (fields []format.Field) {
	if issuers := format.Value(s.TrustedIssuers); len(issuers) > 0 {
		name := cmp.Or(format.Value(s.TrustedName), fsm.HostOf(s.Address))
		fields = append(fields, format.Field{"Trusted CA", strings.Join(issuers, "; ") + ", for " + name})
	}

	if s.DataPort != nil {
		fields = append(fields, format.Field{"Data port", fmt.Sprint(*s.DataPort)})
	}

	for _, port := range format.Value(s.Certificates) {
		text := format.WithReason(port.Status, format.Value(port.Reason))
		if port.NotAfter != nil {
			text += ", valid until " + port.NotAfter.Format(time.DateOnly)
		}
		if port.EndsFirst != nil {
			text += ", when its issuer " + *port.EndsFirst + " expires"
		}

		title := "REST certificate"
		if port.Port == fsm.DataPort.Name() {
			title = "Data certificate"
		}

		fields = append(fields, format.Field{title, text})
	}

	return fields
}
