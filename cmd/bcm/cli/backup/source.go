package backup

import (
	"path"
	"slices"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// SourceFlags are the flags that select what to back up.
type SourceFlags struct {
	paths, originalPaths, exclude, command []string
	shell, outputName                      string
	oneFileSystem, excludeSnapshots        bool
	workload                               fsm.Source // only the fields of databases, disks and machines
}

// Flags adds the flags to a command.
func (s *SourceFlags) Flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&s.paths, "path", nil,
		"absolute path to back up, on the node that reads the data; may be repeated")
	f.StringArrayVar(&s.originalPaths, "as", nil,
		"original path of a --path that is a snapshot or copy; one for each --path")
	f.StringArrayVar(&s.exclude, "exclude", nil, "pattern of files to exclude; may be repeated")
	f.BoolVar(&s.oneFileSystem, "one-file-system", false, "exclude other file systems mounted below the paths")
	f.BoolVar(&s.excludeSnapshots, "exclude-snapshots", false,
		"exclude snapshots, read-only images and mounts of containers below the paths")
	f.StringArrayVar(&s.command, "command", nil, "back up the output of this command; repeat for arguments")
	f.StringVar(&s.shell, "shell", "",
		"back up the output of this shell script, such as 'pg_dump shop'; it fails if any part of a pipe fails")
	f.StringVar(&s.outputName, "file", "", "file name for the output of --command or --shell")
	f.StringVar(&s.workload.Postgres, "postgres", "",
		"back up this PostgreSQL server with its log, such as 'host=db-1 user=bcm'; add --secret PGPASSWORD")
	f.StringVar(&s.workload.Slot, "slot", "", "replication slot for --postgres, if Patroni manages the slots")
	f.StringVar(&s.workload.Disk, "disk", "", "back up this block device")
	f.StringVar(&s.workload.VM, "vm", "", "back up this virtual machine of libvirt")
	f.BoolVar(&s.workload.TrackChanges, "track-changes", false,
		"read only the changed blocks of --vm; the machine can then not be reverted to internal snapshots")
}

// PersistentPaths returns the paths that should exist now. A snapshot that --pre creates only
// exists during a backup, so its original path is returned instead.
func (s *SourceFlags) PersistentPaths(cmd *cobra.Command) []string {
	origins := withoutEmpty(s.originalPaths)
	if len(origins) > 0 && cmd.Flags().Changed("pre") {
		return origins
	}

	return s.paths
}

// IsSet reports whether any of the flags was set.
func (s *SourceFlags) IsSet(cmd *cobra.Command) bool {
	names := []string{
		"path", "as", "exclude", "one-file-system", "exclude-snapshots", "command", "shell", "file",
		"postgres", "slot", "disk", "vm", "track-changes",
	}

	return slices.ContainsFunc(names, cmd.Flags().Changed)
}

// ReplacesSource reports whether the flags replace an existing source completely.
func (s *SourceFlags) ReplacesSource() bool {
	hasCommand := s.shell != "" || len(s.command) > 0
	return hasCommand && s.outputName != ""
}

// Source returns the source that the flags describe, and whether any were set.
func (s *SourceFlags) Source(cmd *cobra.Command) (fsm.Source, bool, error) {
	if !s.IsSet(cmd) {
		return fsm.Source{}, false, nil
	}

	source, err := s.ApplyTo(cmd, fsm.Source{})

	return source, err == nil, err
}

// ApplyTo returns a source in which the parts that the flags name are replaced.
func (s *SourceFlags) ApplyTo(cmd *cobra.Command, old fsm.Source) (fsm.Source, error) {
	if err := usage.ExclusiveFlags(cmd, "path", "command", "shell", "postgres", "disk", "vm"); err != nil {
		return fsm.Source{}, err
	}

	source, changed := s.withKind(cmd, old), cmd.Flags().Changed
	if changed("as") {
		source.As = withoutEmpty(s.originalPaths)
	} else if lost := ambiguousOrigin(old, source); lost != "" {
		return fsm.Source{}, usage.Errorf(`%s: a replaced path stood for %s; give --as for each --path, or --as ""`,
			cmd.CommandPath(), lost)
	}

	if changed("exclude") {
		source.Exclude = withoutEmpty(s.exclude)
	}
	if changed("one-file-system") {
		source.OneFileSystem = s.oneFileSystem
	}
	if changed("exclude-snapshots") {
		source.ExcludeSnapshots = s.excludeSnapshots
	}
	if changed("file") {
		source.Name = s.outputName
	}
	if changed("slot") {
		source.Slot = s.workload.Slot
	}
	if changed("track-changes") {
		source.TrackChanges = s.workload.TrackChanges
	}

	for _, name := range []string{"postgres", "disk", "vm"} {
		if changed(name) && !source.Is(name) {
			return fsm.Source{}, usage.Errorf("%s: --%s is empty", cmd.CommandPath(), name)
		}
	}

	if problem := missingFlag(source); problem != "" {
		return fsm.Source{}, usage.Errorf("%s: %s", cmd.CommandPath(), problem)
	}

	return source, nil
}

// withKind returns a source with the data that the flags name, and those old options that apply to it.
func (s *SourceFlags) withKind(cmd *cobra.Command, old fsm.Source) fsm.Source {
	switch changed := cmd.Flags().Changed; {
	case changed("path"):
		return fsm.Source{
			Paths:            s.paths,
			As:               keptOrigins(old, s.paths),
			Exclude:          old.Exclude,
			OneFileSystem:    old.OneFileSystem,
			ExcludeSnapshots: old.ExcludeSnapshots,
		}
	case changed("command"):
		return fsm.Source{Command: s.command, Name: old.Name}
	case changed("shell"):
		return fsm.Source{Command: withoutEmpty([]string{s.shell}), Shell: true, Name: old.Name}
	case changed("postgres"):
		return fsm.Source{Postgres: s.workload.Postgres, Slot: old.Slot}
	case changed("disk"):
		return fsm.Source{Disk: s.workload.Disk}
	case changed("vm"):
		return fsm.Source{VM: s.workload.VM, TrackChanges: old.TrackChanges}
	}

	return old
}

func withoutEmpty(values []string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == "" })
}

// keptOrigins returns the original path (--as) for each of paths. A path that old already has keeps
// its original path. The result is nil if every path is its own original.
func keptOrigins(old fsm.Source, paths []string) []string {
	origins := slices.Clone(paths)
	for i, p := range paths {
		at := slices.Index(old.Paths, path.Clean(p))
		if at >= 0 && len(old.As) > 0 {
			origins[i] = old.Origins()[at]
		}
	}

	if slices.Equal(origins, paths) {
		return nil
	}

	return origins
}

// ambiguousOrigin returns the original path (--as) of a replaced path, or "". It is unknown whether
// a new path is a copy of it, too, and a wrong guess would restore files to the wrong place.
func ambiguousOrigin(old, source fsm.Source) string {
	isNew := func(p string) bool { return !slices.Contains(old.Paths, path.Clean(p)) }
	if !slices.ContainsFunc(source.Paths, isNew) {
		return ""
	}

	for i, origin := range old.Origins() {
		if origin != old.Paths[i] && !slices.Contains(source.Origins(), origin) {
			return origin
		}
	}

	return ""
}

// missingFlag says which flag a source lacks, or returns "".
func missingFlag(s fsm.Source) string {
	files := len(s.Paths) > 0

	switch {
	case !files && s.OneFileSystem:
		return "--one-file-system needs --path"
	case !files && s.ExcludeSnapshots:
		return "--exclude-snapshots needs --path"
	case len(s.As) > 0 && len(s.As) != len(s.Paths):
		return "give one --as for each --path, in the same order"
	case s.Slot != "" && s.Postgres == "":
		return "--slot needs --postgres"
	case s.TrackChanges && s.VM == "":
		return "--track-changes needs --vm"
	case s.IsWorkload() && len(s.Exclude) == 0 && s.Name == "":
		return ""
	case !files && len(s.Command) == 0:
		return "--exclude and --file need --path, --command or --shell"
	case s.Shell && s.Name == "":
		return "--shell needs --file, the file name for its output"
	case !files && s.Name == "":
		return "--command needs --file, the file name for its output"
	case files && s.Name != "":
		return "--file needs --command or --shell"
	}

	return ""
}

// LevelFlag adds the flag for the level of a backup.
func LevelFlag(cmd *cobra.Command, level *string) {
	levels := []string{string(fsm.Full), string(fsm.Incremental), string(fsm.Differential), string(fsm.Copy)}
	cmd.Flags().StringVar(level, "level", "",
		"full reads all files; incremental, differential and copy only read changed ones. "+
			"Each backup can be restored on its own")
	command.FlagValues(cmd, "level", levels)
}
