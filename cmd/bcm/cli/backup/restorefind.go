package backup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// restoreSearch is one call of "bcm restore", which finds the backup and the node for "bcm backup restore".
type restoreSearch struct {
	restoreFlags
	at     string
	undone string // the restore of --undo

	encrypted bool
	where     []string

	app    *command.App
	cmd    *cobra.Command
	api    command.API
	before time.Time // the end of --at; zero without the flag
	isByID bool      // the user has named one backup
}

func restore(a *command.App) *cobra.Command {
	s := &restoreSearch{app: a}
	cmd := &cobra.Command{
		Use:   "restore CLIENT [PATH...] --target DIR",
		Short: "Bring files, a database or a disk back",
		Long: `Bring files back into a directory of the client, or with --origin to where they were. In place of the
client, you can name a task or a backup. The command takes the newest good backup, or with --at the
newest up to that time. If another one may be meant, it asks you to choose.

` + restoreHelp,
		Example: `  bcm restore web-1 /srv/wiki --target /tmp/wiki
  bcm restore web-1 /srv/wiki --at 2027-01-01 --target /tmp/wiki
  bcm restore web-1 /etc/hosts /etc/ssl --origin --overwrite beside
  bcm restore web-1 /srv/wiki --origin --exact --exclude /srv/wiki/uploads
  bcm restore --undo p7y…
  bcm restore --encrypted --origin
  bcm restore kq3… --node backup-1 --target /mnt/nas/restore --readers 4
  bcm restore shop --until '2026-12-26 11:41:25' --node db-1 --target /srv/pg
  bcm restore kq3… --node host-1 --disk /dev/vg/new`,
		Args: cobra.ArbitraryArgs, // --task can take the place of the first
		RunE: s.restore,
	}

	cmd.Flags().StringVar(&s.at, "at", "", "take the newest good backup up to this time: yesterday, 2026-01-31, "+
		"'2026-01-31 18:00:05', or an age such as 7d")
	cmd.Flags().StringVar(&s.undone, "undo", "",
		"instead of CLIENT: put back the files that the restore with this ID has replaced or removed")
	cmd.Flags().BoolVar(&s.encrypted, "encrypted", false,
		"after an attack: restore each task whose files look encrypted from its last good backup, and keep later work")
	cmd.Flags().StringSliceVar(&s.where, "where", nil,
		"with --encrypted: only the tasks or clients with this label: name=value or name; may be repeated")
	s.define(cmd)
	cmd.Flag("task").Usage = "task whose backup to take, if the client has several"
	cmd.Flag("node").Usage = "agent or backup manager to restore on (default: the one that reads the client)"

	return cmd
}

func (s *restoreSearch) restore(cmd *cobra.Command, args []string) error {
	if cmd.Flags().Changed("undo") {
		return s.undo(s.app, cmd, s.undone, args)
	}

	s.cmd = cmd
	if s.encrypted {
		return s.restoreEncrypted(args)
	}
	if len(s.where) > 0 {
		return usage.Errorf("--where needs --encrypted")
	}

	name, err := s.readArguments(args)
	if err != nil {
		return err
	}

	g, err := s.app.Grid()
	if err != nil {
		return err
	}

	s.api = g.API
	b, err := s.findBackup(name)
	if err != nil {
		return err
	}
	if err := s.checkChoice(name, b); err != nil {
		return err
	}
	if err := s.chooseNode(b); err != nil {
		return err
	}

	if s.until == "" && !s.output.JSON && !s.output.Quiet { // with --until, the manager chooses another backup
		fmt.Fprintf(cmd.OutOrStdout(), "from the backup of %s (%s)\n", s.dateOf(b), b.Id)
	}

	return s.run(s.app, cmd, s.referenceTo(b))
}

// referenceTo returns how the request names a backup. An id would tell the manager that the user has chosen its clock.
func (s *restoreSearch) referenceTo(b client.Backup) string {
	if s.until == "" || s.isByID || b.Task == "" {
		return b.Id
	}

	task, err := s.getBackup(b.Task)
	if err != nil || task.Id != b.Id { // the task was removed
		return b.Id
	}

	return b.Task
}

// readArguments checks the command line, and returns the name of the client, task or backup.
func (s *restoreSearch) readArguments(args []string) (name string, err error) {
	if s.task != "" && (len(args) == 0 || strings.HasPrefix(args[0], "/")) {
		args = slices.Insert(args, 0, s.task)
	}
	if err := usage.Args("CLIENT", "[PATH...]")(s.cmd, args); err != nil {
		return "", err
	}

	switch {
	case strings.HasPrefix(args[0], "/"):
		return "", usage.Errorf("name the client before the path: bcm restore CLIENT %s; bcm find searches all clients",
			advice.Quote(args[0]))
	case !s.toOrigin && s.target == "" && s.disk == "":
		return "", usage.Errorf("%s needs --target DIR, or --origin for the place where the files were",
			s.cmd.CommandPath())
	}

	if s.cmd.Flags().Changed("at") {
		if s.before, err = usage.EndOf(s.app.Now(), "at", s.at); err != nil {
			return "", err
		}
	}

	s.paths = append(args[1:], s.paths...)
	return args[0], usage.ExclusiveFlags(s.cmd, "at", "until")
}

// findBackup returns the backup for the name of a client, task or backup.
func (s *restoreSearch) findBackup(name string) (client.Backup, error) {
	ctx := s.cmd.Context()
	c, _, errClient := command.Decode[client.Client](s.api.GetClient(ctx, name, nil))
	task, _, errTask := command.Decode[client.Task](s.api.GetTask(ctx, cmp.Or(s.task, name), nil))

	for _, err := range []error{errClient, errTask} {
		if !isAnswer(err) {
			return client.Backup{}, err
		}
	}

	isClient, isTask := errClient == nil, errTask == nil
	namesClientAndTask := s.task != "" && name != s.task
	isOthersTask := isTask && task.Client != c.Name

	switch {
	case namesClientAndTask && isOthersTask:
		return client.Backup{}, usage.Errorf("task %s belongs to client %s, not to %s", s.task, task.Client, name)
	case s.task != "":
		return s.newestOfTask(s.task)
	case isClient && isOthersTask:
		return client.Backup{}, usage.Errorf("%s is a client, and also a task of client %s; "+
			"choose a task with --task (bcm task list shows them)", name, task.Client)
	case isClient:
		return s.newestOfClient(c.Name)
	case isTask || s.at != "" && fsm.CodeOf(errTask) == fsm.Denied:
		return s.newestOfTask(name)
	}

	b, err := s.getBackup(name)
	if fsm.CodeOf(err) == fsm.NotFound && fsm.CodeOf(errTask) == fsm.NotFound {
		return b, fsm.Errorf(fsm.NotFound,
			"there is no client, task or backup %q; bcm client list shows the clients", name)
	}
	if err == nil && s.at != "" {
		return b, usage.Errorf("--at chooses among the backups of a client or task, but %s is one backup", name)
	}

	s.isByID = b.Task != name && strings.HasPrefix(b.Id, name) // the user may not see the task
	return b, err
}

// isAnswer reports whether a look at a client or task has told what the user may know. Users who may only restore see
// neither.
func isAnswer(err error) bool {
	return err == nil || fsm.CodeOf(err) == fsm.NotFound || fsm.CodeOf(err) == fsm.Denied
}

// getBackup returns a backup by its ID, or the newest good one of a task. The manager says which it passes over.
func (s *restoreSearch) getBackup(ref string) (client.Backup, error) {
	query := &client.GetBackupParams{Usable: new(true)}
	b, _, err := command.Decode[client.Backup](s.api.GetBackup(s.cmd.Context(), ref, query))

	return b, err
}

func (s *restoreSearch) newestOfTask(task string) (client.Backup, error) {
	if s.before.IsZero() {
		return s.getBackup(task)
	}

	b, found, err := s.newest(client.ListBackupsParams{Task: &[]string{task}})
	switch {
	case err != nil:
		return b, err
	case !found:
		return b, s.noBackupError("task", task)
	}

	return b, s.warnOfPassedOver(b)
}

// warnOfPassedOver names the newest unusable backup between the chosen one and --at. Without --at, the manager
// does that.
func (s *restoreSearch) warnOfPassedOver(b client.Backup) error {
	newer, _, err := command.Decode[client.ListBackup](s.api.ListBackups(s.cmd.Context(), &client.ListBackupsParams{
		Task:   &[]string{b.Task},
		Origin: &[]string{fsm.OriginCluster},
		Status: &[]string{string(fsm.Succeeded), string(fsm.Warning)},
		Usable: &[]string{"false"},
		To:     &[]string{s.before.Format(time.RFC3339)},
		Sort:   new("-started_at"),
		Limit:  new(1),
	}))
	if !isAnswer(err) {
		return err
	}

	if len(newer.Items) > 0 && startTime(newer.Items[0]).After(startTime(b)) {
		passed := newer.Items[0]
		s.app.Warn(fmt.Sprintf("passing over backup %s of %s, which %s",
			passed.Id, s.dateOf(passed), command.ConditionText(passed)))
	}

	return nil
}

func (s *restoreSearch) noBackupError(noun, name string) error {
	when := ""
	if s.at != "" {
		when = " up to " + s.at
	}

	return fsm.Errorf(fsm.NotFound, "%s %s has no good backup%s; see bcm backup list --%s %s", noun, name, when, noun,
		advice.Quote(name))
}

// newest returns the newest good backup that matches a filter and --at, else the newest on a removable disk.
func (s *restoreSearch) newest(filter client.ListBackupsParams) (b client.Backup, found bool, err error) {
	all, err := s.list(filter, 1)
	switch {
	case err != nil:
		return b, false, err
	case len(all) > 0:
		return all[0], true, nil
	}

	filter.Condition = &[]string{fsm.FlagOffSite}
	all, err = s.listAny(filter, command.MaxPageSize)
	i := slices.IndexFunc(all, func(b client.Backup) bool { return command.ConditionOf(b).IsLastResort() })
	switch {
	case i >= 0:
		return all[i], true, nil
	case fsm.CodeOf(err) == fsm.Invalid: // a manager of the previous release doesn't know the flag
		return b, false, nil
	}

	return b, false, err
}

// list returns the good backups that match a filter and --at, newest first.
func (s *restoreSearch) list(filter client.ListBackupsParams, limit int) ([]client.Backup, error) {
	filter.Usable = &[]string{"true"}
	return s.listAny(filter, limit)
}

// listAny is like list, for backups in any condition.
func (s *restoreSearch) listAny(filter client.ListBackupsParams, limit int) ([]client.Backup, error) {
	filter.Origin = &[]string{fsm.OriginCluster}
	filter.Sort, filter.Limit = new("-started_at"), &limit
	if !s.before.IsZero() {
		filter.To = &[]string{s.before.Format(time.RFC3339)}
	}

	list, _, err := command.Decode[client.ListBackup](s.api.ListBackups(s.cmd.Context(), &filter))
	return list.Items, err
}

// newestOfClient returns the backup of the only task that reads the paths.
func (s *restoreSearch) newestOfClient(name string) (client.Backup, error) {
	ofClient, ofGrid := &[]string{name}, &[]string{fsm.OriginCluster}
	tasks, _, err := command.Decode[client.ListTask](s.api.ListTasks(s.cmd.Context(),
		&client.ListTasksParams{Client: ofClient, Origin: ofGrid, Limit: new(command.MaxPageSize)}))
	if err != nil {
		return client.Backup{}, err
	}

	fitting := slices.DeleteFunc(slices.Clone(tasks.Items), func(t client.Task) bool { return !readsAll(t, s.paths) })
	if len(fitting) == 0 { // the paths may be those within a backup, or the source may have changed
		fitting = tasks.Items
	}

	var lines, names []string
	for _, t := range fitting {
		b, found, err := s.newest(client.ListBackupsParams{Task: &[]string{t.Id}})
		if err != nil {
			return b, err
		}
		if found {
			names = append(names, t.Name)
			paths := format.Name(strings.Join(format.Value(t.Source.Paths), " "))
			line := fmt.Sprintf("  --task %s   (backup of %s) %s", advice.Quote(t.Name), s.dateOf(b), paths)
			lines = append(lines, strings.TrimRight(line, " "))
		}
	}

	switch len(names) {
	case 1:
		return s.newestOfTask(names[0])
	case 0: // backups may have no task
		b, found, err := s.newest(client.ListBackupsParams{Client: ofClient})
		if err == nil && !found {
			err = s.noBackupError("client", name)
		}
		return b, err
	}

	return client.Backup{}, usage.Errorf("several tasks of client %s fit; add one of these:\n%s",
		name, strings.Join(lines, "\n"))
}

// readsAll reports whether each path lies in a source of the task, or has one below it.
func readsAll(t client.Task, paths []string) bool {
	sources := append(format.Value(t.Source.Paths), format.Value(t.Source.As)...)
	isIn := func(folder, p string) bool {
		return strings.HasPrefix(path.Clean(p)+"/", strings.TrimSuffix(path.Clean(folder), "/")+"/")
	}

	for _, p := range paths {
		if !slices.ContainsFunc(sources, func(source string) bool { return isIn(source, p) || isIn(p, source) }) {
			return false
		}
	}

	return true
}

// chooseNode sets --node to the client's agent, or else to the node that has made the backup.
func (s *restoreSearch) chooseNode(b client.Backup) error {
	if s.toOrigin || s.cmd.Flags().Changed("node") {
		return nil
	}

	c, _, err := command.Decode[client.Client](s.api.GetClient(s.cmd.Context(), b.Client, nil))
	if !isAnswer(err) {
		return err
	}
	if node := cmp.Or(c.Node, b.Node); node != "" {
		return s.cmd.Flags().Set("node", node)
	}

	return nil
}

// dateOf returns the time of a backup in the user's zone.
func (s *restoreSearch) dateOf(b client.Backup) string {
	return s.formatTime(*cmp.Or(b.TakenAt, b.StartedAt, &b.CreatedAt))
}

func (s *restoreSearch) formatTime(t time.Time) string {
	return t.In(s.app.Now().Location()).Format("2006-01-02 15:04")
}
