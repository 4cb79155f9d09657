package task

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/backup"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// presentTask has the fields of a task of which flags may change a part.
type presentTask struct {
	ID        string            `json:"id"`
	Source    fsm.Source        `json:"source"`
	Retention fsm.Retention     `json:"retention"`
	Labels    map[string]string `json:"labels"`
}

// updateFlags are the flags of "task update".
type updateFlags struct {
	taskFlags
	where, addedLabels, removedLabels []string
	addedExcludes                     []string
	plan                              command.PlanFlags
	output                            command.Output
}

func taskUpdate(a *command.App) *cobra.Command {
	var u updateFlags
	cmd := &cobra.Command{
		Use:   "update [TASK]",
		Short: "Change a task, or all tasks with a label",
		Long: `Change a task. Everything that you don't name stays as it is. --path, --as, --exclude and --label
each replace their whole list; --as "" and --exclude "" empty it. --add-exclude and --add-label add to it.

A task without retention numbers keeps all backups, so its first --keep flag may delete many.
--dry-run says how many.

With --where, it changes all tasks that have a label, or whose clients have it. It shows the
changes and asks first. If one is refused, none is made.

A task of a SEP sesam server takes only --path, --schedule, --level, --pool and --max-age.
Name it SERVER/TASK if others have the name too.`,
		Example: `  bcm task update web-data --path /srv/data --path /etc
  bcm task update web-data --one-file-system=false --keep-daily 14
  bcm task update nas-projects --readers 4 --max-reads 64
  bcm task update --where team=shop --schedule late`,
		Args: usage.Args("[TASK]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 1 && cmd.Flags().Changed("where"):
				return usage.Errorf("%s takes TASK or --where, not both", cmd.CommandPath())
			case len(args) == 1 && !u.plan.DryRun:
				return u.updateOne(a, cmd, args[0])
			case len(args) == 0 && len(u.where) == 0:
				return usage.Errorf("%s needs TASK or --where\nUsage: %s", cmd.CommandPath(), cmd.UseLine())
			}

			return u.updateMany(a, cmd, args)
		},
	}

	u.flags(cmd)
	u.commands.RemoveFlag(cmd)
	f := cmd.Flags()
	f.StringVar(&u.name, "name", "", "new name")
	f.StringSliceVar(&u.where, "where", nil, "change all tasks with this label: name=value or name; may be repeated")
	f.StringSliceVar(&u.addedLabels, "add-label", nil, "set a label as name=value, and keep the others")
	f.StringSliceVar(&u.removedLabels, "remove-label", nil, "remove the label with this name; may be repeated")
	f.StringArrayVar(&u.addedExcludes, "add-exclude", nil, "also leave out this pattern, and keep the others")
	u.plan.Add(cmd)
	u.output.Flags(cmd)

	return cmd
}

func (u *updateFlags) updateOne(a *command.App, cmd *cobra.Command, task string) error {
	ref, err := resolveRef(cmd.Context(), a.API(cmd), fsm.ServerTask, task)
	if err != nil {
		return err
	}

	body, err := u.change(a, cmd, sync.OnceValues(func() (presentTask, error) {
		present, _, err := command.Decode[presentTask](a.API(cmd).GetTask(cmd.Context(), ref, nil))
		return present, err
	}))
	if err != nil {
		return err
	}

	data, err := command.Read(a.API(cmd).UpdateTask(cmd.Context(), ref, nil, body.TaskChange, body.nested.Add))
	if err != nil {
		return err
	}

	return u.output.Write(cmd, data, "task %s is changed", task)
}

// updateMany changes the named task, or else those that --where selects.
func (u *updateFlags) updateMany(a *command.App, cmd *cobra.Command, named []string) error {
	for _, single := range []string{"name", "secret", "secret-file", "quiet"} {
		if err := usage.ExclusiveFlags(cmd, "where", single); err != nil {
			return err
		}
	}

	rows, err := u.selectTasks(a, cmd, named)
	if err != nil {
		return err
	}

	var items []client.NamedTaskChange
	for _, row := range rows {
		var present presentTask
		if err := command.Unmarshal(row, &present); err != nil {
			return err
		}

		body, err := u.change(a, cmd, func() (presentTask, error) { return present, nil })
		if err != nil {
			return err
		}
		if err := body.nested.MergeInto(&body.TaskChange); err != nil {
			return err
		}

		items = append(items, client.NamedTaskChange{Task: present.ID, Change: body.TaskChange})
	}

	return a.ApplyPlan(cmd, u.plan, u.output.JSON, func(dryRun *bool, digest *string) (command.Response, error) {
		body := client.TasksChange{Items: items, DryRun: dryRun, Digest: digest}
		return a.API(cmd).UpdateTasks(cmd.Context(), nil, body)
	})
}

func (u *updateFlags) selectTasks(a *command.App, cmd *cobra.Command, named []string) ([]json.RawMessage, error) {
	g, err := a.Grid()
	if err != nil {
		return nil, err
	}

	if len(named) > 0 {
		row, err := command.Read(g.API.GetTask(cmd.Context(), named[0], nil))
		return []json.RawMessage{row}, err
	}

	query := &client.ListTasksParams{Label: &u.where, Origin: &[]string{"cluster"}, Consistent: new(true)}
	page, err := g.Rows(cmd.Context(), command.Query(command.API.ListTasks, query), 0)
	if err == nil && len(page.Items) == 0 {
		err = usage.Errorf("--where: no task has these labels; bcm task list and bcm client list show them")
	}

	return page.Items, err
}

// change returns the request for one task. It reads the task only if the flags change a part of a field.
func (u *updateFlags) change(a *command.App, cmd *cobra.Command, read func() (presentTask, error)) (taskBody, error) {
	changesLabels := len(u.addedLabels)+len(u.removedLabels) > 0
	changesSource := u.source.IsSet(cmd) && !u.source.ReplacesSource()

	var present presentTask
	if changesLabels || changesSource || len(u.addedExcludes) > 0 || u.givenRetention(cmd) != nil {
		var err error
		if present, err = read(); err != nil {
			return taskBody{}, err
		}
	}

	before := present.Source
	if !changesSource {
		present.Source = fsm.Source{}
	}

	body, err := u.body(a, cmd, present.Source)
	if err != nil {
		return body, err
	}

	if len(u.addedExcludes) > 0 {
		body.nested.Source = u.withAddedExcludes(cmd, *cmp.Or(body.nested.Source, &before))
	}

	body.Name = command.Given(cmd, "name", u.name)
	if body.nested.Retention != nil {
		body.nested.Retention = u.changedRetention(cmd, present.Retention)
	}

	if changesLabels {
		if body.Labels, err = u.changedLabels(cmd, present.Labels); err != nil {
			return body, err
		}
	}

	return body, command.CheckChange(cmd, body)
}

// withAddedExcludes leaves the source of a command as it is.
func (u *updateFlags) withAddedExcludes(cmd *cobra.Command, old fsm.Source) *fsm.Source {
	s := old
	for _, pattern := range u.addedExcludes {
		if len(s.Paths) > 0 && !slices.Contains(s.Exclude, pattern) {
			s.Exclude = append(s.Exclude, pattern)
		}
	}

	backup.WarnAboutExcludes(cmd, old, s)
	return &s
}

// changedRetention returns a retention with the numbers that the flags give.
func (u *updateFlags) changedRetention(cmd *cobra.Command, present fsm.Retention) *fsm.Retention {
	changed, given := &taskFlags{retention: present}, u.retentionFlags()
	for i, k := range changed.retentionFlags() {
		if cmd.Flags().Changed(k.flag) {
			*k.count = *given[i].count
		}
	}

	if cmd.Flags().Changed("keep-log") {
		changed.retention.LogHours = u.retention.LogHours
	}

	return &changed.retention
}

func (u *updateFlags) changedLabels(cmd *cobra.Command, present map[string]string) (*map[string]string, error) {
	if cmd.Flags().Changed("label") {
		return nil, usage.Errorf("%s: --label replaces all labels, so it can't be combined with --add-label or "+
			"--remove-label", cmd.CommandPath())
	}

	added, err := usage.Pairs("add-label", u.addedLabels)
	labels := map[string]string{}
	maps.Copy(labels, present)
	maps.Copy(labels, added)

	for _, name := range u.removedLabels {
		delete(labels, name)
	}

	return &labels, err
}
