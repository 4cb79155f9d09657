package task

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func clients(a *command.App) *cobra.Command {
	var filter client.ListClientsParams
	return usage.Group("client", "Manage clients: machines and data sources to back up",
		command.List(a, command.Listing[client.Client]{
			Noun:    "clients",
			Request: command.Query(command.API.ListClients, &filter),
			Columns: clientColumns,
			ID:      func(c client.Client) string { return c.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Repository, "repository", "filter by repository"),
				command.LabelFilter(&filter.Label),
				command.OriginFilter(&filter.Origin),
			},
		}),
		command.Show(a, command.Object[client.Client]{
			Noun:    "client",
			Request: withServerNames(fsm.ServerClient, command.ByRef(command.API.GetClient)),
			Fields:  clientFields,
		}),
		clientAdd(a), clientEnroll(a), clientUpdate(a), clientAssign(a, false), clientExplain(a),
		command.Remove(a, command.Removal{
			Noun:    "client",
			Request: withServerNames(fsm.ServerClient, command.ByRef(command.API.RemoveClient)),
			Short:   "Remove a client without tasks and backups",
		}),
	)
}

func clientColumns(a *command.App) []format.Column[client.Client] {
	return []format.Column[client.Client]{
		{Title: "name", Cell: func(c client.Client) string { return c.Name }},
		{Title: "address", Cell: func(c client.Client) string { return c.Address }},
		{Title: "labels", Cell: func(c client.Client) string { return format.Labels(c.Labels) }},
		{Title: "repository", Cell: func(c client.Client) string { return c.Repository }},
		{Title: "origin", Cell: func(c client.Client) string { return format.Origin(c.Origin, c.Stale) }},
		{Title: "changed", Cell: func(c client.Client) string { return a.Ago(c.UpdatedAt) }},
	}
}

func clientFields(a *command.App, c client.Client) []format.Field {
	if c.Enabled != nil {
		return remoteClientFields(a, c)
	}

	stripes := format.Count(max(format.Value(c.Stripes), 1)) + "\n" + format.Value(c.StripesNote)
	return []format.Field{
		{"Name", c.Name},
		{"ID", c.Id},
		{"Address", c.Address},
		{"Labels", format.Labels(c.Labels)},
		{"Retired", format.YesNo(format.Value(c.Retired))},
		{"Own agent", c.Node},
		{"Further folders", strings.Join(format.Value(c.Folders), "\n")},
		{"Repository", c.Repository},
		{"Earlier backups in", formerRepositories(c)},
		{"Copies", format.Count(c.Copies)},
		{"Stripes", strings.TrimSpace(stripes)},
		{"Managers", constraintText(c.Placement.Managers)},
		{"Storages", constraintText(c.Placement.Storages)},
		{"Spread", c.Placement.Spread},
		{"Concurrent backups", format.AtMost(c.Parallel)},
		{"Origin", format.Origin(c.Origin, c.Stale)},
		{"Added", a.Time(c.CreatedAt)},
		{"Changed", a.Time(c.UpdatedAt)},
	}
}

func remoteClientFields(a *command.App, c client.Client) []format.Field {
	state := format.Enabled(*c.Enabled)
	if format.Value(c.Lost) {
		state = "lost by the server; bcm has kept its definition"
	}

	return []format.Field{
		{"Name", c.Name},
		{"ID", c.Id},
		{"Origin", format.Origin(c.Origin, c.Stale)},
		{"Location", format.Value(c.Location)},
		{"State", state},
		{"Retired", format.YesNo(format.Value(c.Retired))},
		{"Move", strings.TrimSpace(moveText(c.Move) + "\n" + format.Value(format.Value(c.Move).Advice))},
		{"Added", a.Time(c.CreatedAt)},
		{"Changed", a.Time(c.UpdatedAt)},
	}
}

func formerRepositories(c client.Client) string {
	return strings.Join(format.Value(c.FormerRepositories), ", ")
}

// clientFlags are the flags of "client add" and "client update".
type clientFlags struct {
	name, address, location string
	parallel, stripes       int
	labels                  []string
	placement               placementFlags
}

func (c *clientFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&c.address, "address", "", "host name or IP address of the client, for information")
	f.StringSliceVar(&c.labels, "label", nil, "label as name=value; may be repeated")
	f.IntVar(&c.parallel, "parallel", 0, "maximum number of concurrent backups; 0 means no limit")
	f.IntVar(&c.stripes, "stripes", 1, "number of storages to which backups write at once")
	f.StringVar(&c.location, "location", "", "on a SEP sesam server: path of its location, which is created if need be")
	c.placement.flags(cmd)
}

func (c *clientFlags) body(cmd *cobra.Command) (client.ClientChange, error) {
	pairs, err := usage.Pairs("label", c.labels)
	if err != nil {
		return client.ClientChange{}, err
	}

	placement, err := c.placement.change(cmd)
	return client.ClientChange{
		Address:   command.Given(cmd, "address", c.address),
		Location:  command.Given(cmd, "location", c.location),
		Parallel:  command.Given(cmd, "parallel", int64(c.parallel)),
		Stripes:   command.Given(cmd, "stripes", int64(c.stripes)),
		Labels:    command.Given(cmd, "label", pairs),
		Copies:    command.Given(cmd, "copies", int64(c.placement.copies)),
		Placement: placement,
	}, err
}

func clientAdd(a *command.App) *cobra.Command {
	var c clientFlags
	var r command.Output
	var repository, quota, server string
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Add a client",
		Long: `Add a client whose data the backup managers read, such as a share that is mounted on them.
For a machine that backs itself up, use "bcm client enroll" instead.

The client gets its own repository unless you share one with --repository.
Clients that share a repository are deduplicated against each other, and anyone who can
restore from one of them can restore from all.

With --server, a managed SEP sesam server gets the client instead of the grid.`,
		Example: `  bcm client add nas --label team=shop
  bcm client add db-1 --copies 2 --spread site --storage-label class=disk
  bcm client add erp --server sesam-1 --location GERMANY/MUC`,
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.ExclusiveFlags(cmd, "repository", "quota"); err != nil {
				return err
			}

			given, err := c.body(cmd)
			if err != nil {
				return err
			}

			body := client.ClientInput{
				Name:       args[0],
				Repository: command.Given(cmd, "repository", repository),
				Address:    given.Address,
				Server:     command.Given(cmd, "server", server),
				Location:   given.Location,
				Parallel:   given.Parallel,
				Stripes:    given.Stripes,
				Labels:     given.Labels,
				Copies:     given.Copies,
				Placement:  given.Placement,
			}

			if quota != "" {
				size, err := usage.Size("quota", quota)
				if err != nil {
					return err
				}
				body.Quota = &size
			}

			added, data, err := command.Decode[client.Client](a.API().CreateClient(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			warnOfStripes(cmd, added)
			return r.Write(cmd, data, "client %s is added", args[0])
		},
	}

	c.flags(cmd)
	cmd.Flags().StringVar(&repository, "repository", "", "share this repository instead of creating one")
	cmd.Flags().StringVar(&server, "server", "", "SEP sesam server that backs it up")
	cmd.Flags().StringVar(&quota, "quota", "", "maximum size of each copy of its repository, such as 500GB or 2TiB")
	r.Flags(cmd)

	return cmd
}

func warnOfStripes(cmd *cobra.Command, c client.Client) {
	concerned := []string{"stripes", "copies", "repository", "storage-site", "storage-label"}
	if c.StripesNote != nil && slices.ContainsFunc(concerned, cmd.Flags().Changed) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", *c.StripesNote)
	}
}

func clientUpdate(a *command.App) *cobra.Command {
	var c clientFlags
	var r command.Output
	var folders folderFlags
	var detach, newRepository, retired, enabled bool
	cmd := &cobra.Command{
		Use:   "update CLIENT",
		Short: "Change a client",
		Long: `Change a client. New labels and sites replace the present ones; --label "" removes all.
If the placement changes, the data moves in the background: a storage drops its copy only
when another one has a complete copy.

A client's folders are the paths of its tasks. If a symlink leads a task elsewhere, users who are
limited to the client get its backups only after --add-folder.

With --new-repository, new backups go to a new, empty repository, for example because the
present one is damaged. That one keeps its backups, which are restored, verified and expired as
before. It is renamed to CLIENT-old, unless other clients use it. Nothing is deleted.

A client of a SEP sesam server takes only --location, --enabled and --retired. Name it
SERVER/CLIENT if others have the name too.`,
		Args: usage.Args("CLIENT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := c.body(cmd)
			if err != nil {
				return err
			}

			body.Name = command.Given(cmd, "name", c.name)
			body.Retired = command.Given(cmd, "retired", retired)
			body.Enabled = command.Given(cmd, "enabled", enabled)
			if detach {
				body.Node = new("")
			}

			if newRepository {
				body.NewRepository = new(true)
			}

			changed, data, err := folders.update(a, cmd, args[0], body)
			if err != nil {
				return err
			}

			if warnOfStripes(cmd, changed); !newRepository {
				return r.Write(cmd, data, "client %s is changed", args[0])
			}
			return r.Write(cmd, data, "new backups of %s go to the new repository %s; earlier ones stay in %s",
				changed.Name, changed.Repository, cmp.Or(formerRepositories(changed), "the old one"))
		},
	}

	c.flags(cmd)
	folders.flags(cmd)
	cmd.Flags().StringVar(&c.name, "name", "", "new name")
	cmd.Flags().BoolVar(&retired, "retired", false,
		"the machine is gone: keep its backups, and expect no new ones; remove its tasks first")
	cmd.Flags().BoolVar(&enabled, "enabled", true, "on a SEP sesam server: let the server back it up")
	cmd.Flags().BoolVar(&detach, "no-agent", false,
		"let backup managers read the client's data again, after its own agent was removed")
	cmd.Flags().BoolVar(&newRepository, "new-repository", false,
		"send new backups to a new repository; the present one stays readable")
	r.Flags(cmd)

	return cmd
}
