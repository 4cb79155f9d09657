package fsm

import (
	"path"
	"slices"
	"strings"
)

// Source is the data of a task: paths, a command whose standard output is stored under a name, a database, a disk
// or a virtual machine. See [Source.Kind].
type Source struct {
	Paths   []string `cbor:"paths,omitempty" json:"paths,omitempty"`
	Exclude []string `cbor:"exclude,omitempty" json:"exclude,omitempty"`
	Command []string `cbor:"command,omitempty" json:"command,omitempty"`
	Name    string   `cbor:"name,omitempty" json:"name,omitempty"`
	// Shell runs the command in a shell. The command is a single script then.
	Shell bool `cbor:"shell,omitempty" json:"shell,omitempty" since:"2"`
	// OneFileSystem leaves out other file systems that are mounted below the paths.
	OneFileSystem bool `cbor:"one_file_system,omitempty" json:"one_file_system,omitempty" since:"2"`
	// ExcludeSnapshots leaves out snapshots, read-only images and mounts of containers below the
	// paths.
	ExcludeSnapshots bool `cbor:"exclude_snapshots,omitempty" json:"exclude_snapshots,omitempty" since:"6"`
	// As has, for each path, the path that it stands for: /srv for a snapshot of /srv. It may be
	// empty.
	As []string `cbor:"as,omitempty" json:"as,omitempty" since:"6"`

	Postgres string `cbor:"postgres,omitempty" json:"postgres,omitempty" since:"15"` // a connection string
	Slot     string `cbor:"slot,omitempty" json:"slot,omitempty" since:"15"`         // see [Source.SlotOf]
	Disk     string `cbor:"disk,omitempty" json:"disk,omitempty" since:"15"`         // path of a block device
	VM       string `cbor:"vm,omitempty" json:"vm,omitempty" since:"15"`             // name in libvirt

	TrackChanges bool `cbor:"track_changes,omitempty" json:"track_changes,omitempty" since:"15"`
}

// Level is how much a backup reads, in the terms of SEP sesam: a full backup reads all
// files, the others only those that have changed. Every level stores only new data, and
// every backup can be restored like a full one.
type Level string

// The levels.
const (
	Full         Level = "full"
	Incremental  Level = "incremental"
	Differential Level = "differential"
	Copy         Level = "copy"
)

// Check validates a source by the newest rules, and cleans its paths.
func (s *Source) Check() error { return s.check(true) }

// CheckIn is [Source.Check] for commands, which may be replayed from an old log.
func (s *Source) CheckIn(t *Tables) error { return s.check(!t.ReplaysBefore(6)) }

func (s *Source) check(knowsNesting bool) error {
	switch {
	case s.isWorkload():
		return s.checkWorkload()
	case len(s.Paths) == 0 && len(s.Command) == 0:
		return InvalidField("source", "needs paths, or a command")
	case len(s.Paths) > 0 && len(s.Command) > 0:
		return InvalidField("source", "takes paths or a command, not both")
	case len(s.Command) > 0 && (CheckName(s.Name) != nil || s.Command[0] == ""):
		return InvalidField("source.name", "a command needs a file name for its output")
	case s.Shell && len(s.Command) != 1:
		return InvalidField("source.shell", "needs one script in command, without arguments")
	case len(s.Paths) > 1000 || len(s.Exclude) > 1000:
		return InvalidField("source", "takes at most 1000 paths and 1000 excludes")
	case len(s.As) > 0 && len(s.As) != len(s.Paths):
		return InvalidField("source.as", "needs one original path for each path, in the same order: %d, not %d",
			len(s.Paths), len(s.As))
	}

	mayNest := s.OneFileSystem && len(s.As) == 0 && knowsNesting
	if err := cleanPaths("source.paths", s.Paths, mayNest); err != nil {
		return err
	}

	return cleanPaths("source.as", s.As, false)
}

// cleanPaths validates and cleans paths. mayNest permits paths inside others.
func cleanPaths(field string, paths []string, mayNest bool) error {
	earlier := &pathTree{}
	for i, p := range paths {
		if !strings.HasPrefix(p, "/") || strings.ContainsRune(p, 0) {
			return InvalidField(field, "%q is not an absolute path", p)
		}

		paths[i] = path.Clean(p)
		same, overlapping := earlier.add(paths[i], i+1)
		if mayNest {
			overlapping = same
		}
		if overlapping != 0 {
			return InvalidField(field, "%q and %q overlap", paths[overlapping-1], paths[i])
		}
	}

	return nil
}

func overlap(p, q string) bool { return isWithin(p, q) || isWithin(q, p) }

// Origins returns the paths under which backups show and restore the files, one for each path.
func (s *Source) Origins() []string {
	if len(s.As) == len(s.Paths) {
		return s.As
	}

	return s.Paths
}

// Narrows reports whether the source may lack files that an earlier version of it had.
func (s *Source) Narrows(old *Source) bool {
	for _, oldPath := range old.Origins() {
		covers := func(p string) bool { return p == oldPath || isWithin(oldPath, p) && !s.OneFileSystem }
		if !slices.ContainsFunc(s.Origins(), covers) {
			return true
		}
	}

	otherExcludes := len(s.Exclude) > 0 && !slices.Equal(s.Exclude, old.Exclude)
	dropsMounts := s.OneFileSystem && !old.OneFileSystem
	dropsSnapshots := s.ExcludeSnapshots && !old.ExcludeSnapshots

	return otherExcludes || dropsMounts || dropsSnapshots || !s.HasProducerOf(old)
}

// HasProducerOf reports whether two sources name the same command, database, disk or machine, or both none.
func (s *Source) HasProducerOf(other *Source) bool {
	return slices.Equal(s.Command, other.Command) && s.Postgres == other.Postgres && s.Disk == other.Disk &&
		s.VM == other.VM
}

// Misread describes the mistake that an older agent makes with the source, "" if it makes none.
// harmful is set if restores are affected.
func (s *Source) Misread(agent *Node) (mistake string, harmful bool) {
	if !agent.Predates(6) {
		return "", false
	}

	switch {
	case !slices.Equal(s.Origins(), s.Paths):
		return "stored the files under the paths that it read, not under their original paths", true
	case cleanPaths("", slices.Clone(s.Paths), false) != nil:
		return "stored overlapping paths side by side, not as one tree", true
	case s.ExcludeSnapshots:
		return "did not leave out snapshots, images and mounts of containers", false
	}

	return "", false
}

// Check returns an error for a level that does not exist.
func (l Level) Check() error {
	if !slices.Contains([]Level{Full, Incremental, Differential, Copy}, l) {
		return InvalidField("level", "%q is not one of full, incremental, differential, copy", l)
	}
	return nil
}

// Overlaps reports whether a folder is in one of the source's paths, or contains one.
func (s *Source) Overlaps(dir string) bool {
	return slices.ContainsFunc(s.Paths, func(p string) bool { return overlap(path.Clean(dir), path.Clean(p)) })
}

// IsWithinAny reports whether a clean path is one of the folders, or lies in one.
func IsWithinAny(dir string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return isWithin(dir, path.Clean(folder)) })
}
