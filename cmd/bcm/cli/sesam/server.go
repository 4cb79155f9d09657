package sesam

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// serverFlags describe a SEP sesam server to add.
type serverFlags struct {
	address, user, passwordFile, fingerprint, via, site string
	labels                                              []string
	passThrough, yes                                    bool
	ca                                                  trustFlags
}

func (in *serverFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&in.address, "address", "", "URL of the server, such as https://HOST:11401")
	f.StringVar(&in.user, "user", "", "account on the server; needs all rights")
	f.StringVar(&in.fingerprint, "fingerprint", "", "SHA-256 fingerprint of the trusted certificate")
	f.StringVar(&in.via, "via", "", "ID or name of the node that connects to the server (default: any manager)")
	f.StringVar(&in.site, "site", "", "site of the server")
	f.StringSliceVar(&in.labels, "label", nil, "label as name=value; may be repeated")
	f.BoolVar(&in.passThrough, "passthrough", false, "let the server's own clients connect through the managers")
	command.PasswordFlag(cmd, &in.passwordFile)
	in.ca.flags(cmd)
	command.YesFlag(cmd, &in.yes)
	command.FlagNoun(cmd, "via", "node")
}

// AddCommand returns the command that adds a SEP sesam server.
func AddCommand(a *command.App) *cobra.Command {
	var in serverFlags
	var r command.Output
	var wait bool
	cmd := &cobra.Command{
		Use:   "add NAME --address https://HOST:11401 --user ACCOUNT",
		Short: "Add a SEP sesam server to the grid",
		Long: `Add a SEP sesam server to the grid.

The command shows the server's certificate and asks whether to trust it, unless
--fingerprint or --trust-ca says what to expect. The account needs all rights on the server, and no
second factor. The cluster changes nothing on the server until: bcm server mode NAME managed

The exit code is 3 if the server was added but the connection fails; fix it with:
bcm server update NAME`,
		Example: "  bcm server add sesam-1 --address https://sesam-1:11401 --user Administrator",
		Args:    usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if in.address == "" || in.user == "" {
				return usage.Errorf("%s: give --address and --user", cmd.CommandPath())
			}

			labels, err := usage.Pairs("label", in.labels)
			if err != nil {
				return err
			}

			fingerprint := in.fingerprint
			if fingerprint == "" && in.ca.caFile == "" {
				if fingerprint, err = confirmCertificate(a, cmd, in.address, in.yes); err != nil {
					return err
				}
			}

			question := fmt.Sprintf("Password of %s on the server: ", in.user)
			password, err := a.Password(cmd, in.passwordFile, question, false)
			if err != nil {
				return err
			}

			body := client.ServerInput{
				Name:        args[0],
				Roles:       []string{fsm.RoleSesam},
				Address:     in.address,
				User:        in.user,
				Password:    password,
				Fingerprint: &fingerprint,
				Via:         &in.via,
				Site:        &in.site,
				Labels:      &labels,
				Passthrough: &in.passThrough,
			}
			if body.TrustedCa, body.TrustedName, body.DataPort, err = in.ca.values(cmd); err != nil {
				return err
			}

			data, err := command.Read(a.API().AddNode(cmd.Context(), nil, body))
			if err != nil {
				return err
			}
			if wait {
				return awaitServer(a, cmd, data, false, &r)
			}

			return r.Write(cmd, data, "server %s belongs to the grid", args[0])
		},
	}

	in.flags(cmd)
	connectionWaitFlag(cmd, &wait)
	r.Flags(cmd)

	return cmd
}

// confirmCertificate shows a server's certificate and asks the user whether to trust it.
func confirmCertificate(a *command.App, cmd *cobra.Command, address string, yes bool) (fingerprint string, err error) {
	body := client.ProbeInput{Address: address}
	cert, _, err := command.Decode[client.ServerCertificate](a.API().ProbeServer(cmd.Context(), nil, body))
	if err != nil {
		return "", err
	}

	return cert.Fingerprint, askForTrust(a, cmd, address, cert, yes)
}

func askForTrust(a *command.App, cmd *cobra.Command, address string, cert client.ServerCertificate, yes bool) error {
	fmt.Fprintf(cmd.ErrOrStderr(),
		"The server at %s has this certificate:\n  release      %s\n  subject      %s\n"+
			"  issuer       %s\n  valid until  %s\n  SHA-256      %s\n",
		address, format.Line(cmp.Or(cert.Release, "known after login")), format.Line(cert.Subject),
		format.Line(cert.Issuer), a.Time(cert.NotAfter), format.Line(cert.Fingerprint))

	return a.Confirm(cmd, yes, "trust this certificate")
}

// ServerFields returns the additional fields of a SEP sesam server.
func ServerFields(n client.Node) []format.Field {
	s := n.Server
	if s == nil {
		return nil
	}

	carrier := s.Carrier
	if s.Via != "" {
		carrier += " (only)"
	}

	fields := []format.Field{
		{"Cluster mode", format.Value(n.ClusterMode)},
		{"Drift policy", s.DriftPolicy},
		{"Account", s.User},
		{"Group accounts", accountsText(s)},
		{"SHA-256", s.Fingerprint},
		{"Connected by", strings.TrimSpace(carrier)},
		{"Pass-through", format.YesNo(s.Passthrough)},
	}

	if s.SyncStatus != nil {
		fields = append(fields, format.Field{"Sync", format.WithReason(*s.SyncStatus, unsyncedText(s.Unsynced))})
	}

	fields = append(fields, certificateFields(s)...)
	failed := format.Value(s.UnreachableFrom)
	for _, manager := range slices.Sorted(maps.Keys(failed)) {
		fields = append(fields, format.Field{"Fails from " + manager, failed[manager]})
	}

	for _, w := range s.Ways {
		fields = append(fields, format.Field{accessPathTitle(w, s.Entrances), accessPathText(w)})
	}

	for _, what := range slices.Sorted(maps.Keys(s.Lacks)) {
		fields = append(fields, format.Field{"Lacks " + what, s.Lacks[what]})
	}

	return fields
}

// serverObjects returns the command that lists a server's objects.
func serverObjects(a *command.App) *cobra.Command {
	var filter client.ListNodeObjectsParams
	kinds := make([]string, 0, len(fsm.RemoteKinds()))
	for _, k := range fsm.RemoteKinds() {
		kinds = append(kinds, string(k))
	}

	return command.List(a, command.Listing[client.ServerObject]{
		Noun:    "objects",
		Use:     "objects SERVER",
		Short:   "List the objects of a SEP sesam server, as last seen",
		Request: command.QueryByRef(command.API.ListNodeObjects, &filter),
		Columns: objectColumns,
		ID:      func(o client.ServerObject) string { return o.Id },
		Filters: []command.Filter{
			command.TextFilter(&filter.Kind, "kind", "filter by kind", kinds...),
			command.TextFilter(&filter.Status, "status", "filter by status"),
			command.YesNoFilter(&filter.Enabled, "enabled", "true: only enabled objects; false: only others"),
		},
	})
}

func objectColumns(a *command.App) []format.Column[client.ServerObject] {
	return []format.Column[client.ServerObject]{
		{Title: "kind", Cell: func(o client.ServerObject) string { return o.Kind }},
		{Title: "name", Cell: func(o client.ServerObject) string { return o.Name }},
		{Title: "parent", Cell: func(o client.ServerObject) string { return o.Parent }},
		{
			Title:    "status",
			Cell:     func(o client.ServerObject) string { return o.Status },
			IsStatus: true,
		},
		{Title: "enabled", Cell: func(o client.ServerObject) string { return format.YesNo(o.Enabled) }},
		{Title: "groups", Cell: func(o client.ServerObject) string { return strings.Join(o.Groups, ",") }},
		{
			Title: "last seen",
			Cell: func(o client.ServerObject) string {
				if o.Stale {
					return a.Ago(o.UpdatedAt) + ", stale"
				}
				return a.Ago(o.UpdatedAt)
			},
		},
	}
}

// serverRun returns the command that runs a task on a server and waits until it finishes.
func serverRun(a *command.App) *cobra.Command {
	var r command.Output
	var level string
	var wait bool
	cmd := &cobra.Command{
		Use:   "run SERVER TASK",
		Short: "Run a task of a SEP sesam server",
		Args:  usage.Args("SERVER", "TASK"),
		RunE: func(cmd *cobra.Command, args []string) error {
			done := func(command.Run) string { return fmt.Sprintf("server %s finished task %s", args[0], args[1]) }
			body := client.LaunchInput{Task: args[1], Level: &level}
			job := command.FollowedJob{
				Noun:  "launch",
				Ref:   args[0],
				Start: command.SendByRef(command.API.StartTask, body),
				Get:   command.ByRef(command.API.GetJob),
			}

			return command.StartRun(a, cmd, job, wait, &r, done)
		},
	}

	cmd.Flags().StringVar(&level, "level", "", "backup level: full, incremental, differential or copy")
	command.WaitFlag(cmd, &wait)
	r.Flags(cmd)

	return cmd
}
