package task

import (
	"cmp"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/backup"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/standard"
	"bcm/internal/duration"
)

// enrollFlags are the flags of "client enroll".
type enrollFlags struct {
	node, address, ttl string
	labels             []string
	copies             int
	paths, exclude     []string
	zone               string
	oneFileSystem      bool
	excludeSnapshots   bool
	noTask, again      bool
	task               taskFlags // its name, schedule and retention
}

func (e *enrollFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&e.paths, "path", nil, "file or folder to back up; may be repeated (default: the whole machine)")
	f.StringArrayVar(&e.exclude, "exclude", nil, "pattern of files to leave out; may be repeated")
	f.BoolVar(&e.oneFileSystem, "one-file-system", false, "leave out other file systems mounted below the paths")
	f.BoolVar(&e.excludeSnapshots, "exclude-snapshots", false,
		"leave out snapshots, read-only images and mounts of containers (default: true for the whole machine)")
	f.StringVar(&e.zone, "zone", "", "time zone of the schedule, if it is created (default: yours)")
	f.StringVar(&e.task.schedule, "schedule", "",
		"schedule of the task: hourly, nightly (default), weekly, or one of your own")
	e.task.addRetentionFlags(cmd)
	f.StringVar(&e.task.name, "task", "", "name of the task (default: that of the client)")
	f.BoolVar(&e.noTask, "no-task", false, "create no task")
	f.BoolVar(&e.again, "again", false, "take the settings of client and task from the last unused enrolment")
	f.StringVar(&e.node, "node", "", "name of the new node (default: that of the client)")
	f.StringVar(&e.ttl, "ttl", "1h", "how long the machine may join; 1m to 24h")
	f.StringVar(&e.address, "address", "", "of a new client: its host name or IP address, for information")
	f.StringSliceVar(&e.labels, "label", nil, "of a new client: label as name=value; may be repeated")
	f.IntVar(&e.copies, "copies", 1, "of a new client: number of storages that should have its data")
}

func (e *enrollFlags) body(a *command.App, cmd *cobra.Command) (body client.EnrolmentInput, _ error) {
	task := client.EnrolmentTask{
		Name:             command.Given(cmd, "task", e.task.name),
		Paths:            command.Given(cmd, "path", e.paths),
		Exclude:          command.Given(cmd, "exclude", e.exclude),
		OneFileSystem:    command.Given(cmd, "one-file-system", e.oneFileSystem),
		ExcludeSnapshots: command.Given(cmd, "exclude-snapshots", e.excludeSnapshots),
		Schedule:         command.Given(cmd, "schedule", e.task.schedule),
	}

	if r := e.task.givenRetention(cmd); r != nil {
		task.Retention = &client.Retention{
			Last:    command.Optional(int64(r.Last)),
			Hourly:  command.Optional(int64(r.Hourly)),
			Daily:   command.Optional(int64(r.Daily)),
			Weekly:  command.Optional(int64(r.Weekly)),
			Monthly: command.Optional(int64(r.Monthly)),
			Yearly:  command.Optional(int64(r.Yearly)),
		}
	}

	if e.noTask && task != (client.EnrolmentTask{}) {
		return body, usage.Errorf("%s: --no-task can't be combined with the flags of a task", cmd.CommandPath())
	}

	ttl, err := duration.Parse(e.ttl)
	if err != nil {
		return body, usage.Errorf("--ttl %q: write a duration as 90m or 24h", e.ttl)
	}

	labels, err := usage.Pairs("label", e.labels)
	if err != nil {
		return body, err
	}

	body = client.EnrolmentInput{
		Ttl:     new(ttl.String()),
		Node:    command.Given(cmd, "node", e.node),
		Address: command.Given(cmd, "address", e.address),
		Labels:  command.Given(cmd, "label", labels),
		Copies:  command.Given(cmd, "copies", int64(e.copies)),
		Again:   command.Optional(e.again),
		NoTask:  command.Given(cmd, "no-task", e.noTask),
		Task:    command.Optional(task),
	}

	_, isStandard := standard.Schedule(cmp.Or(e.task.schedule, standard.Nightly))
	if !e.noTask && isStandard {
		body.Zone = new(cmp.Or(e.zone, a.LocalZone()))
	} else if e.zone != "" {
		return body, usage.Errorf("%s: --zone can't be combined with a schedule of your own, or with --no-task",
			cmd.CommandPath())
	}

	backup.WarnAboutExcludes(cmd, fsm.Source{}, fsm.Source{Exclude: e.exclude})

	return body, nil
}

func clientEnroll(a *command.App) *cobra.Command {
	var e enrollFlags
	var r command.Output
	cmd := &cobra.Command{
		Use:   "enroll CLIENT",
		Short: "Let a machine back itself up with an agent of its own",
		Long: `Print the line that lets a machine back itself up. Paste it there as root: it installs bcm if
needed, the machine joins the grid, and its agent reads its files and runs the commands of its
tasks. The agent can neither read the data of other clients nor delete backups.

The client is created when the machine joins. An existing client keeps its data; from then
on, the paths of its tasks are paths on that machine. A client without tasks gets one that
backs up the whole machine every night, and keeps 14 days, 8 weeks and 12 months. It
leaves out temporary files, snapshots, read-only images and mounts of containers.`,
		Example: `  bcm client enroll web-1
  bcm client enroll web-1 --path /etc --path /srv --schedule hourly --keep-daily 7`,
		Args: usage.Args("CLIENT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := e.body(a, cmd)
			if err != nil {
				return err
			}
			if err := fsm.CheckName(args[0]); err != nil { // a slash would lead to another path of the API
				return usage.Errorf("%v", err)
			}

			m, data, err := command.Decode[client.MadeJoinToken](
				a.API().EnrollClient(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return a.PrintJoin(cmd, m, data, args[0])
		},
	}

	e.flags(cmd)
	r.Flags(cmd)
	groupTaskFlags(cmd)
	usage.GroupFlags(cmd, "Client", "address", "copies", "label", "node", "ttl", "again")
	cmd.Flag("quiet").Usage = "print only the token"

	return cmd
}
