package access

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// limitFlags are the flags that limit a group or an API token.
type limitFlags struct {
	clients, labels        []string
	allClients, noDownload bool
}

func (l *limitFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&l.clients, "client", nil, "the rights hold only for this client; may be repeated")
	f.StringSliceVar(&l.labels, "client-label", nil,
		"the rights hold only for clients with this label, as name=value; if repeated, all must match")
	f.BoolVar(&l.allClients, "all-clients", false, "the rights hold for all clients")
	f.BoolVar(&l.noDownload, "no-download", false, "backups:restore doesn't include downloads")
}

// change returns the fields of a limit that the flags set.
func (l *limitFlags) change(cmd *cobra.Command) (client.GroupChange, error) {
	labels := map[string]string{}
	for _, label := range l.labels {
		name, value, ok := strings.Cut(label, "=")
		if !ok {
			return client.GroupChange{}, usage.Errorf("--client-label %q: write it as name=value", label)
		}

		earlier, repeated := labels[name]
		if repeated && earlier != value {
			return client.GroupChange{}, usage.Errorf("--client-label: all labels must match, and no client has "+
				"two values for %q; make a group or token for each value", name)
		}

		labels[name] = value
	}

	change := client.GroupChange{
		Clients:      command.GivenList(cmd, "client", l.clients),
		ClientLabels: command.Given(cmd, "client-label", labels),
		AllClients:   command.Given(cmd, "all-clients", l.allClients),
		Download:     command.Given(cmd, "no-download", !l.noDownload),
	}
	if change.AllClients == nil && (change.Clients != nil || change.ClientLabels != nil) {
		change.AllClients = new(false) // an empty variable in a script must not mean all clients
	}

	return change, nil
}

// limitText describes a limit, or returns "" if there is none. A join token has no list of clients.
func limitText(all bool, clients []string, labels map[string]string, download bool) string {
	if clients == nil {
		return ""
	}

	parts := slices.Clone(clients)
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		parts = append(parts, name+"="+labels[name])
	}

	if !all && len(parts) == 0 {
		parts = []string{"no client"}
	}
	if !download {
		parts = append(parts, "no downloads")
	}

	return strings.Join(parts, ", ")
}
