package backup

import (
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

// RepositoryCommand returns "bcm storage repository".
func RepositoryCommand(a *command.App) *cobra.Command {
	var filter client.ListRepositoriesParams
	return usage.Group(
		"repository",
		"Manage repositories and their copies",
		command.List(a, command.Listing[client.Repository]{
			Noun:    "repositories",
			Request: command.Query(command.API.ListRepositories, &filter),
			Columns: repositoryColumns,
			ID:      func(r client.Repository) string { return r.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Node, "node", "filter by storage").WithNoun("storage"),
				command.LabelFilter(&filter.Label),
				command.OriginFilter(&filter.Origin),
			},
		}),
		command.Show(a, command.Object[client.Repository]{
			Noun:    "repository",
			Request: command.ByRef(command.API.GetRepository),
			Fields:  repositoryFields,
		}),
		repositoryUpdate(a),
		repositoryExtend(a),
		repositoryVerify(a),
		repositoryRepair(a),
		repositoryScrub(a),
		repositoryCopy(a),
		repositorySnapshots(a),
		repositoryFiles(a),
		repositoryRestore(a),
		repositoryUnknown(a),
		repositoryAdopt(a),
		repositoryRemove(a),
	)
}

func repositoryColumns(_ *command.App) []format.Column[client.Repository] {
	return []format.Column[client.Repository]{
		{Title: "name", Cell: func(r client.Repository) string { return r.Name }},
		{Title: "clients", Cell: func(r client.Repository) string { return strings.Join(r.Clients, ", ") }},
		{Title: "copies", Cell: copiesLine},
		{
			Title: "size",
			Cell: func(r client.Repository) string {
				if r.Space != nil {
					return format.Size(r.Space.Used) + " of " + format.Size(r.Space.Total)
				}
				return format.NonZero(r.Used, format.Size)
			},
			AlignRight: true,
		},
		{
			Title:      "quota",
			Cell:       func(r client.Repository) string { return format.NonZero(r.Quota, format.Size) },
			AlignRight: true,
		},
		{Title: "origin", Cell: func(r client.Repository) string { return format.Origin(r.Origin, r.Stale) }},
	}
}

// copiesLine lists the storages of a repository with the state of each copy. A plus sign stands
// between volumes.
func copiesLine(r client.Repository) string {
	all := []string{copyStates(r.Copies)}
	for i, v := range format.Value(r.Volumes) {
		if i > 0 {
			all = append(all, copyStates(v.Copies))
		}
	}

	line := strings.Join(all, " + ")
	switch format.Value(r.State) {
	case "few_copies":
		line += fmt.Sprintf("; %d copies are wanted", format.Value(r.CopiesWanted))
	case "lost":
		line += "; backups are lost"
	}

	return line
}

func copyStates(copies []client.Copy) string {
	var all []string
	for _, c := range copies {
		all = append(all, c.Storage+" ("+copyState(c)+")")
	}
	return strings.Join(all, ", ")
}

func copyState(c client.Copy) string {
	if c.State == "written" {
		return "primary"
	}

	return c.State
}

// quotaLine returns the quota of a repository with its forecast.
func quotaLine(r client.Repository) string {
	quota := format.NonZero(r.Quota, format.Size)

	switch days := r.QuotaFullInDays; {
	case days == nil:
		return quota
	case *days == 0:
		return quota + ", too small for new backups"
	default:
		return quota + ", full in " + format.Plural(*days, "day")
	}
}

func repositoryFields(a *command.App, r client.Repository) []format.Field {
	fields := []format.Field{
		{"Name", r.Name},
		{"ID", r.Id},
		{"Clients", strings.Join(r.Clients, ", ")},
		{"Used", format.NonZero(r.Used, format.Size)},
		{"Quota", quotaLine(r)},
		{"Origin", format.Origin(r.Origin, r.Stale)},
		{"Changed", a.Time(r.UpdatedAt)},
		{"Repair", repairLine(a, r.Repair)},
	}

	if r.VolumeOf != nil {
		fields = append(fields, format.Field{"Volume of", *r.VolumeOf})
	}
	if r.AutoExtend != nil && !*r.AutoExtend {
		fields = append(fields, format.Field{"Extension", "only with bcm storage repository extend"})
	}
	if r.Volumes != nil {
		return append(fields, volumeFields(a, *r.Volumes)...)
	}

	return append(fields, copyFields(a, "", r.Copies, format.Value(r.OldCopies))...)
}

// copyLine describes one copy.
func copyLine(a *command.App, c client.Copy) string {
	parts := []string{copyState(c)}
	if c.Blobs > 0 {
		parts = append(parts, fmt.Sprintf("%s in %s", format.Size(c.Bytes), format.Plural(c.Blobs, "blob")))
	}
	if n := format.Value(c.DeletedBytes); n > 0 {
		parts = append(parts, format.Size(n)+" deleted but still kept")
	}
	if c.AsOf != nil {
		parts = append(parts, "as of "+a.Time(*c.AsOf))
	}
	if c.ScrubbedAt != nil {
		parts = append(parts, "last scrubbed "+a.Ago(*c.ScrubbedAt))
	}

	problems := []struct {
		blobs       int64
		description string
	}{
		{c.Lost, "lost"},
		{format.Value(c.Differ), "different from the source"},
		{format.Value(c.Extra), "no longer on the source"},
	}

	for _, problem := range problems {
		if problem.blobs > 0 {
			parts = append(parts, format.Plural(problem.blobs, "blob")+" "+problem.description)
		}
	}

	if why := format.Value(c.Error); why != "" {
		parts = append(parts, "the last job failed: "+why)
	}

	return strings.Join(parts, ", ") + bucketLines(a, c.Bucket)
}

func repositoryUpdate(a *command.App) *cobra.Command {
	var r command.Output
	var name, quota string
	var autoExtend bool
	cmd := &cobra.Command{
		Use:   "update REPOSITORY",
		Short: "Change a repository",
		Args:  usage.Args("REPOSITORY"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.RepositoryChange{
				Name:       command.Given(cmd, "name", name),
				AutoExtend: command.Given(cmd, "auto-extend", autoExtend),
			}

			if cmd.Flags().Changed("quota") {
				n, err := usage.Size("quota", quota)
				if err != nil {
					return err
				}
				body.Quota = &n
			}

			return command.Update(a, cmd, command.API.UpdateRepository, "repository", args[0], body, &r)
		},
	}

	cmd.Flags().StringVar(&name, "name", "", "new name")
	cmd.Flags().StringVar(&quota, "quota", "", "maximum size of each copy, such as 500GB or 2TiB; 0 for no limit")
	cmd.Flags().BoolVar(&autoExtend, "auto-extend", false, "continue on another storage when one is full")
	r.Flags(cmd)

	return cmd
}

func repositoryScrub(a *command.App) *cobra.Command {
	var r command.Output
	var storage string
	var giveUp, full, yes, wait bool
	cmd := &cobra.Command{
		Use:   "scrub REPOSITORY",
		Short: "Check the data of a repository on a storage for damage",
		Long: `Read all data of a repository on a storage and compare the checksums. Damaged blobs are
quarantined, and replaced from another copy if possible. Of a repository with several volumes,
this checks the first; name a further one, such as nas.vol2, to check that.

Downloads from a bucket cost money, so a storage in a bucket checks that all objects are there,
and reads only a sample. With --full it reads everything; the command shows the price first.

With --give-up, accept the loss of data that is missing from every copy, so that it is no
longer reported. Run "bcm storage repository verify" first to see which backups are affected. ` +
			`They stay damaged, and an alert lists them until they are deleted.`,
		Args: usage.Args("REPOSITORY"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ScrubInput{
				Storage: command.Given(cmd, "storage", storage),
				GiveUp:  command.Given(cmd, "give-up", giveUp),
				Full:    command.Given(cmd, "full", full),
			}

			var err error
			switch {
			case giveUp && full:
				err = usage.Errorf("%s takes --full or --give-up, not both", cmd.CommandPath())
			case giveUp:
				err = confirmGiveUp(a, cmd, yes, args[0])
			case full:
				err = confirmFullScrub(a, cmd, yes, args[0], storage)
			}

			if err != nil {
				return err
			}

			done := func(j command.Run) string {
				if giveUp {
					return fmt.Sprintf("gave up %s of repository %s",
						format.Plural(format.Value(j.Stats.Deleted), "lost blob"), args[0])
				}
				if j.Stats.Warnings > 0 {
					return fmt.Sprintf("checked %s of repository %s: some data is damaged",
						format.Size(j.Stats.Bytes), args[0])
				}

				return fmt.Sprintf("checked %s of repository %s: nothing is damaged",
					format.Size(j.Stats.Bytes), args[0])
			}

			job := command.FollowedJob{
				Noun:  "scrub",
				Ref:   args[0],
				Start: command.SendByRef(command.API.ScrubRepository, body),
				Get:   command.ByRef(command.API.GetJob),
			}

			return command.StartRun(a, cmd, job, wait, &r, done)
		},
	}

	cmd.Flags().StringVar(&storage, "storage", "", "storage to check (default: the primary)")
	cmd.Flags().BoolVar(&giveUp, "give-up", false, "accept the loss of data that is missing from every copy")
	cmd.Flags().BoolVar(&full, "full", false, "download and check all data of a bucket instead of a sample")
	command.YesFlag(cmd, &yes)
	command.WaitFlag(cmd, &wait)
	r.Flags(cmd)

	return cmd
}

func repositoryCopy(a *command.App) *cobra.Command {
	var r command.Output
	var to, from string
	var trim, wait bool
	cmd := &cobra.Command{
		Use:   "copy REPOSITORY",
		Short: "Update a copy of a repository now",
		Long: `Update a copy of a repository now. This also happens regularly in the background. If a
copy is damaged or lacks data, use "bcm storage repository repair".`,
		Args: usage.Args("REPOSITORY"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.CopyInput{
				To:   command.Given(cmd, "to", to),
				From: command.Given(cmd, "from", from),
				Trim: command.Given(cmd, "trim", trim),
			}

			done := func(j command.Run) string {
				state := "up to date"
				if j.Status == fsm.Warning {
					state = "only partly updated"
				}

				return fmt.Sprintf("the copy of %s is %s: %s fetched (%s)",
					args[0], state, format.Plural(j.Stats.Files, "blob"), format.Size(j.Stats.Bytes))
			}

			job := command.FollowedJob{
				Noun:  "copy",
				Ref:   args[0],
				Start: command.SendByRef(command.API.CopyRepository, body),
				Get:   command.ByRef(command.API.GetJob),
			}

			return command.StartRun(a, cmd, job, wait, &r, done)
		},
	}

	f := cmd.Flags()
	f.StringVar(&to, "to", "", "storage with the copy to update")
	f.StringVar(&from, "from", "", "storage to copy from (default: the primary)")
	f.BoolVar(&trim, "trim", false, "delete the blobs that prunes have deleted on the source, however many; "+
		"a full copy may then have no backup until it has caught up")
	command.WaitFlag(cmd, &wait)
	command.FlagNoun(cmd, "to", "storage")
	command.FlagNoun(cmd, "from", "storage")
	r.Flags(cmd)

	return cmd
}

// confirmGiveUp asks for confirmation before a repository's lost data is given up, and lists
// the affected backups.
func confirmGiveUp(a *command.App, cmd *cobra.Command, yes bool, repository string) error {
	if yes {
		return nil
	}

	g, err := a.Grid()
	if err != nil {
		return err
	}

	jobs, _, err := command.Decode[client.ListJob](g.API.ListJobs(cmd.Context(), &client.ListJobsParams{
		Kind:       &[]string{"verify"},
		Repository: &[]string{repository},
		Status:     &[]string{"succeeded", "failed"},
		Sort:       new("-finished_at"),
	}))
	if err != nil {
		return err
	}

	affected := "it is unknown which backups are affected: verify the repository first"
	if i := slices.IndexFunc(jobs.Items, func(j client.Job) bool { return j.Backup == "" }); i >= 0 {
		j := jobs.Items[i]
		affected = fmt.Sprintf("no backup is affected (verified %s)", a.Ago(format.Value(j.FinishedAt)))
		if damaged := format.Value(j.DamagedBackups); len(damaged) > 0 {
			affected = fmt.Sprintf("affected backups (verified %s): %s",
				a.Ago(format.Value(j.FinishedAt)), strings.Join(damaged, ", "))
		}
	}

	return a.Confirm(cmd, yes, "give up the lost data of repository %s (%s)", repository, affected)
}
