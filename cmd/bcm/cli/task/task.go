package task

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/backup"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func tasks(a *command.App) *cobra.Command {
	var filter client.ListTasksParams
	return usage.Group("task", "Manage tasks, which define what to back up",
		command.List(a, command.Listing[client.Task]{
			Noun:    "tasks",
			Request: command.Query(command.API.ListTasks, &filter),
			Columns: taskColumns,
			ID:      func(t client.Task) string { return t.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Client, "client", "filter by client"),
				command.TextFilter(&filter.Schedule, "schedule", "filter by schedule"),
				command.LabelFilter(&filter.Label),
				command.YesNoFilter(&filter.Enabled, "enabled", "true: only enabled tasks; false: only disabled ones"),
				command.OriginFilter(&filter.Origin),
			},
		}),
		command.Show(a, command.Object[client.Task]{
			Noun:    "task",
			Request: withServerNames(fsm.ServerTask, command.ByRef(command.API.GetTask)),
			Fields:  taskFields,
		}),
		taskAdd(a), taskUpdate(a), taskRetention(a),
		backup.RunCommand(a, "run TASK", "Run a task now"),
		command.Act(a, command.Action{
			Use:     "enable TASK",
			Short:   "Let a task's schedule start it again",
			Request: enableTask(true),
			Done:    "enabled",
		}),
		command.Act(a, command.Action{
			Use:     "disable TASK",
			Short:   "Stop a task's schedule from starting it",
			Request: enableTask(false),
			Done:    "disabled",
		}),
		taskRemove(a),
	)
}

func enableTask(enabled bool) command.Request {
	return withServerNames(fsm.ServerTask, command.SendByRef(command.API.UpdateTask,
		client.TaskChange{Enabled: &enabled}))
}

func taskColumns(a *command.App) []format.Column[client.Task] {
	return []format.Column[client.Task]{
		{Title: "name", Cell: func(t client.Task) string { return t.Name }},
		{Title: "client", Cell: func(t client.Task) string { return t.Client }},
		{Title: "source", Cell: func(t client.Task) string { return format.Short(sourceText(t.Source, " "), 50) }},
		{Title: "level", Cell: func(t client.Task) string { return t.Level }},
		{Title: "schedule", Cell: func(t client.Task) string { return format.Value(t.Schedule) }},
		{
			Title: "retention",
			Cell:  func(t client.Task) string { return defaultUnlessRemote(t.SeenAt, retentionText(t.Retention)) },
		},
		{
			Title:    "state",
			Cell:     func(t client.Task) string { return format.Enabled(t.Enabled) },
			IsStatus: true,
		},
		{Title: "origin", Cell: func(t client.Task) string { return format.Origin(t.Origin, t.Stale) }},
		{Title: "labels", Cell: func(t client.Task) string { return format.Labels(t.Labels) }},
	}
}

// homeText says where a task runs that names no nodes.
func homeText(t client.Task) string {
	switch {
	case t.Home == nil:
		return defaultUnlessRemote(t.SeenAt, "the one that makes its first backup, unless the client has an agent")
	case t.Home.Shares != nil:
		return t.Home.Node + ", or any that sees " + strings.Join(*t.Home.Shares, " and ")
	}

	return t.Home.Node + "; the task stays with its machine"
}

func taskFields(a *command.App, t client.Task) []format.Field {
	return slices.Concat([]format.Field{
		{"Name", t.Name},
		{"ID", t.Id},
		{"Client", t.Client},
		{"Source", sourceText(t.Source, "\n")},
		{"Excluded", excludedText(t.Source)},
		{"Slot", slotOf(t)},
		{"Restorable times", backup.SpansText(t.Covers)},
		{"Level", t.Level},
		{"Retention", defaultUnlessRemote(t.SeenAt, retentionText(t.Retention))},
		{"Schedule", format.Value(t.Schedule)},
		{"Events", eventsText(format.Value(t.Events))},
	}, optionFields(t), []format.Field{
		{"State", format.Enabled(t.Enabled)},
		{"Backup managers", cmp.Or(strings.Join(t.Nodes, ", "), homeText(t))},
		{"Origin", format.Origin(t.Origin, t.Stale)},
		{"Added", a.Time(t.CreatedAt)},
		{"Changed", a.Time(t.UpdatedAt)},
	})
}

// retentionText formats a retention, such as "7 daily, 4 weekly".
func retentionText(r client.Retention) string {
	var parts []string
	counts := []struct {
		n    *int64
		what string
	}{
		{r.Last, "last"}, {r.Hourly, "hourly"}, {r.Daily, "daily"}, {r.Weekly, "weekly"},
		{r.Monthly, "monthly"}, {r.Yearly, "yearly"},
	}

	for _, k := range counts {
		if n := format.Value(k.n); n > 0 {
			parts = append(parts, format.Count(n)+" "+k.what)
		}
	}

	if hours := format.Value(r.LogHours); hours > 0 {
		parts = append(parts, fsm.Retention{LogHours: int(hours)}.String())
	}

	return cmp.Or(strings.Join(parts, ", "), "all")
}

// taskFlags are the flags of "task add" and "task update".
type taskFlags struct {
	name, level, schedule, pool string
	source                      backup.SourceFlags
	options                     taskOptionFlags
	commands                    backup.CommandFlags
	retention                   fsm.Retention
	nodes                       []string
}

func (t *taskFlags) flags(cmd *cobra.Command) {
	t.source.Flags(cmd)
	f := cmd.Flags()
	backup.LevelFlag(cmd, &t.level)
	f.StringVar(&t.schedule, "schedule", "",
		`schedule that starts the task: hourly, nightly, weekly, or one of your own; "" for none`)
	f.StringVar(&t.pool, "pool", "", "on a SEP sesam server: media pool for the backups")
	f.StringSliceVar(&t.nodes, "node", nil,
		"backup manager that may run the task; may be repeated (default: the first that reads it)")
	t.addRetentionFlags(cmd)
	t.addKeepLogFlag(cmd)
	t.options.flags(cmd)
	t.commands.Flags(cmd)
	command.FlagNoun(cmd, "node", "backup manager")
}

func (t *taskFlags) addRetentionFlags(cmd *cobra.Command) {
	for _, k := range t.retentionFlags() {
		cmd.Flags().IntVar(k.count, k.flag, 0, "number of backups to keep: "+k.usage)
	}
}

// retentionFlag is the flag for one number of a retention.
type retentionFlag struct {
	flag, usage string
	count       *int
}

func (t *taskFlags) retentionFlags() []retentionFlag {
	return []retentionFlag{
		{"keep-last", "the last ones", &t.retention.Last},
		{"keep-hourly", "the last of each hour", &t.retention.Hourly},
		{"keep-daily", "the last of each day", &t.retention.Daily},
		{"keep-weekly", "the last of each week", &t.retention.Weekly},
		{"keep-monthly", "the last of each month", &t.retention.Monthly},
		{"keep-yearly", "the last of each year", &t.retention.Yearly},
	}
}

// givenRetention returns the retention of the flags, or nil if none of them was set.
func (t *taskFlags) givenRetention(cmd *cobra.Command) *fsm.Retention {
	isSet := func(k retentionFlag) bool { return cmd.Flags().Changed(k.flag) }
	if !slices.ContainsFunc(t.retentionFlags(), isSet) && !cmd.Flags().Changed("keep-log") {
		return nil
	}

	return &t.retention
}

// taskBody is the body of a request that changes a task.
type taskBody struct {
	client.TaskChange
	nested command.Nested
}

// input returns the body for a new task.
func (b taskBody) input(name, clientName string, enabled bool) client.TaskInput {
	return client.TaskInput{
		Name:           name,
		Client:         clientName,
		Enabled:        &enabled,
		Level:          b.Level,
		Schedule:       b.Schedule,
		Pool:           b.Pool,
		Nodes:          b.Nodes,
		Labels:         b.Labels,
		Priority:       b.Priority,
		MaxRuntime:     b.MaxRuntime,
		Retry:          b.Retry,
		Pre:            b.Pre,
		Post:           b.Post,
		CommandTimeout: b.CommandTimeout,
		CommandUser:    b.CommandUser,
		Secrets:        b.Secrets,
		MaxAge:         b.MaxAge,
		DrillCheck:     b.DrillCheck,
		DrillNode:      b.DrillNode,
		DrillTimeout:   b.DrillTimeout,
		MaxReads:       b.MaxReads,
		Readers:        b.Readers,
	}
}

// body returns the request for the flags. old is the source that they change.
func (t *taskFlags) body(a *command.App, cmd *cobra.Command, old fsm.Source) (body taskBody, err error) {
	if t.source.IsSet(cmd) {
		source, err := t.source.ApplyTo(cmd, old)
		if err != nil {
			return body, err
		}

		backup.WarnAboutExcludes(cmd, old, source)
		body.nested.Source = &source
	}

	body.Level = command.Given(cmd, "level", t.level)
	body.Schedule = command.Given(cmd, "schedule", t.schedule)
	body.Pool = command.Given(cmd, "pool", t.pool)
	body.Nodes = command.GivenList(cmd, "node", t.nodes)
	body.nested.Retention = t.givenRetention(cmd)

	if err := t.options.body(cmd, &body); err != nil {
		return body, err
	}

	body.CommandUser, body.Secrets, err = t.commands.Values(a, cmd)
	return body, err
}

func taskAdd(a *command.App) *cobra.Command {
	var t taskFlags
	var r command.Output
	var client string
	var disabled, isStandard, yes bool

	cmd := &cobra.Command{
		Use:   "add NAME --client CLIENT --path PATH",
		Short: "Add a task",
		Example: `  bcm task add web-data --client web-1 --path /srv/data --standard
  bcm task add web-data --client web-1 --path /srv/data --exclude '*.tmp' --schedule hourly --keep-daily 7
  bcm task add db --client db-1 --shell 'pg_dump shop' --file shop.sql
  bcm task add shop --client db-1 --postgres 'host=db-1 user=bcm' --secret PGPASSWORD --keep-log 7d
  bcm task add guest --client host-1 --vm guest --track-changes
  bcm task add erp-all --client sesam-1/erp --path /srv --schedule NIGHT --level full --pool DISK`,
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.RequireFlags(cmd, "client"); err != nil {
				return err
			}

			body, err := t.body(a, cmd, fsm.Source{})
			if err != nil {
				return err
			}
			if body.nested.Source == nil {
				return usage.Errorf(
					"%s needs --path, or --shell or --command with --file, or --postgres, --disk or --vm\nUsage: %s",
					cmd.CommandPath(), cmd.UseLine())
			}

			if isStandard {
				useStandard(&body)
			}

			return t.add(a, cmd, body, body.input(args[0], client, !disabled), r, yes)
		},
	}

	t.flags(cmd)
	cmd.Flags().StringVar(&client, "client", "", "client to back up")
	completePaths(a, cmd, func() command.FolderReader { return taskFolders(client, t.nodes) })
	cmd.Flags().BoolVar(&disabled, "disabled", false,
		"create the task disabled, so that its schedule does not start it")
	cmd.Flags().BoolVar(&isStandard, "standard", false,
		"run nightly, and keep 14 days, 8 weeks and 12 months, unless other flags say otherwise")
	command.YesFlag(cmd, &yes)
	r.Flags(cmd)
	groupTaskFlags(cmd)

	return cmd
}

// add creates a task, and says what may keep it from working.
func (t *taskFlags) add(
	a *command.App, cmd *cobra.Command, body taskBody, in client.TaskInput, r command.Output, yes bool,
) error {
	var added struct{ Origin string }

	data, err := a.SendConfirmed(cmd, yes, func(given command.Confirmations) (data []byte, err error) {
		in.AllowOverlap = given.AllowOverlap
		err = withSchedule(a, cmd, format.Value(in.Schedule), func() (err error) {
			added, data, err = command.Decode[struct{ Origin string }](
				a.API().CreateTask(cmd.Context(), nil, in, body.nested.Add))
			return err
		})

		return data, err
	})
	if err != nil {
		return err
	}

	err = r.Write(cmd, data, "task %s is added", format.Qualified(&added.Origin, in.Name))
	if err != nil || added.Origin != fsm.OriginCluster {
		return err
	}

	if !r.Quiet && !r.JSON {
		hintAtStandard(cmd, body)
	}
	if !r.Quiet && !r.JSON && len(t.nodes) == 0 {
		noteMissingAgent(a, cmd, in.Client, data)
	}

	warnAboutUnreadablePaths(a, cmd, taskFolders(in.Client, t.nodes), t.source.PersistentPaths(cmd))
	return nil
}

// defaultUnlessRemote returns the default text for an object of the cluster. For an object seen on
// a server, where the value is unknown, it returns "".
func defaultUnlessRemote(seen *time.Time, text string) string {
	if seen != nil {
		return ""
	}
	return text
}
