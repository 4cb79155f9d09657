package task

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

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
	Retry     client.Retry      `json:"retry"`
}

// updateTries limits how often a change is merged anew because others have changed the object meanwhile.
const updateTries = 10

// mergeAndSend repeats an update that builds on the present object while the manager refuses it as outdated.
func mergeAndSend(update func() ([]byte, error)) ([]byte, error) {
	data, err := update()
	for try := 1; try < updateTries && fsm.CodeOf(err) == fsm.Precondition; try++ {
		data, err = update()
	}

	return data, err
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

If the retention would delete backups after the change, the command asks first, and needs the
right backups:delete. A task without retention numbers keeps all, so its first --keep flag may.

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
				return withSchedule(a, cmd, u.schedule, func() error { return u.updateOne(a, cmd, args[0]) })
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
	groupTaskFlags(cmd)

	return cmd
}

func (u *updateFlags) updateOne(a *command.App, cmd *cobra.Command, task string) error {
	ref, err := resolveRef(cmd.Context(), a.API(), fsm.ServerTask, task)
	if err != nil {
		return err
	}

	var before client.Task
	if slices.ContainsFunc(sourceFlags, cmd.Flags().Changed) {
		before, _, _ = command.Decode[client.Task](getLatestTask(a, cmd, ref)) // the update reports errors
	}

	data, err := mergeAndSend(func() ([]byte, error) { return u.tryUpdate(a, cmd, ref) })
	if err != nil {
		return err
	}

	var after client.Task
	if command.Unmarshal(data, &after) == nil && leftAtFormerSource(before, after) != "" {
		a.Warn(leftAtFormerSource(before, after))
	}

	return u.output.Write(cmd, data, "task %s is changed", task)
}

// tryUpdate sends the change. If that builds on the present task, the manager refuses it after any other change.
func (u *updateFlags) tryUpdate(a *command.App, cmd *cobra.Command, ref string) ([]byte, error) {
	var condition client.UpdateTaskParams
	body, err := u.change(a, cmd, func() (presentTask, error) {
		res, err := getLatestTask(a, cmd, ref)
		if err == nil && res.Header.Get("ETag") != "" {
			condition.IfMatch = new(res.Header.Get("ETag"))
		}

		present, _, err := command.Decode[presentTask](res, err)
		return present, err
	})
	if err != nil {
		return nil, err
	}

	return a.SendConfirmed(cmd, u.plan.Yes, func(given command.Confirmations) ([]byte, error) {
		condition.BcmKeepBackups, body.AllowOverlap = given.KeepBackups, given.AllowOverlap
		return command.Read(a.API().UpdateTask(cmd.Context(), ref, &condition, body.TaskChange, body.nested.Add))
	})
}

// getLatestTask asks for the leader's state, because a manager that is cut off has an older one.
func getLatestTask(a *command.App, cmd *cobra.Command, ref string) (command.Response, error) {
	return a.API().GetTask(cmd.Context(), ref, &client.GetTaskParams{Consistent: new(true)})
}

// updateMany changes the named task, or else those that --where selects.
func (u *updateFlags) updateMany(a *command.App, cmd *cobra.Command, named []string) error {
	for _, single := range []string{"name", "secret", "secret-file", "quiet"} {
		if err := usage.ExclusiveFlags(cmd, "where", single); err != nil {
			return err
		}
	}

	tasks, err := u.selectTasks(a, cmd, named)
	if err != nil {
		return err
	}

	var items []client.NamedTaskChange
	for _, present := range tasks {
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
		if dryRun == nil {
			if err := u.checkUnchanged(a, cmd, tasks); err != nil {
				return nil, err
			}
		}

		body := client.TasksChange{Items: items, DryRun: dryRun, Digest: digest}
		return a.API().UpdateTasks(cmd.Context(), nil, body)
	})
}

// checkUnchanged returns an error if somebody has changed the selected tasks since they were read. The digest of the
// preview only covers the time after the preview.
func (u *updateFlags) checkUnchanged(a *command.App, cmd *cobra.Command, read []presentTask) error {
	latest, err := u.selectTasks(a, cmd, nil)
	if err == nil && !reflect.DeepEqual(latest, read) {
		return fsm.Errorf(fsm.Precondition, "somebody has changed the tasks meanwhile; run the command again")
	}

	return err
}

func (u *updateFlags) selectTasks(a *command.App, cmd *cobra.Command, named []string) ([]presentTask, error) {
	g, err := a.Grid()
	if err != nil {
		return nil, err
	}

	if len(named) > 0 {
		task, _, err := command.Decode[presentTask](getLatestTask(a, cmd, named[0]))
		return []presentTask{task}, err
	}

	query := &client.ListTasksParams{Label: &u.where, Origin: &[]string{"cluster"}, Consistent: new(true)}
	page, err := g.Rows(cmd.Context(), command.Query(command.API.ListTasks, query), 0)
	if err != nil {
		return nil, err
	}
	if len(page.Items) == 0 {
		return nil, usage.Errorf("--where: no task has these labels; bcm task list and bcm client list show them")
	}

	tasks := make([]presentTask, len(page.Items))
	for i, row := range page.Items {
		if err := command.Unmarshal(row, &tasks[i]); err != nil {
			return nil, err
		}
	}

	return tasks, nil
}

// change returns the request for one task. It reads the task only if the flags change a part of a field.
func (u *updateFlags) change(a *command.App, cmd *cobra.Command, read func() (presentTask, error)) (taskBody, error) {
	changesLabels := len(u.addedLabels)+len(u.removedLabels) > 0
	changesSource := u.source.IsSet(cmd) && !u.source.ReplacesSource()
	changesOptions := u.givenRetention(cmd) != nil || changesPartOfRetry(cmd)
	addsExcludes := len(u.addedExcludes) > 0
	changesPartOfField := changesLabels || changesSource || changesOptions || addsExcludes

	var present presentTask
	if changesPartOfField {
		var err error
		if present, err = read(); err != nil {
			return taskBody{}, err
		}
	}

	u.options.presentRetry = &present.Retry
	before := present.Source
	if !changesSource {
		present.Source = fsm.Source{}
	}

	body, err := u.body(a, cmd, present.Source)
	if err != nil {
		return body, err
	}

	if addsExcludes {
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
