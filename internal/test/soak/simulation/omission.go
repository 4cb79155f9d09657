package simulation

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// omissions are the paths that a backup says it has left out.
type omissions []string

// cover reports whether a path is one of them, or lies below one.
func (o omissions) cover(path string) bool {
	return slices.ContainsFunc(o, func(named string) bool { return strings.HasPrefix(path+"/", named+"/") })
}

// readError matches the errors that the faults of shares cause. Other warnings excuse no missing file.
var readError = regexp.MustCompile(`operation not permitted|no such file or directory`)

// readOmissions asks for the warnings of a backup.
func (s *Simulation) readOmissions(id string, src *source) (leftOut omissions, err error) {
	warnings, err := list[struct{ Path, Reason string }](s, "backups/"+id+"/warnings")
	for _, w := range warnings {
		s.note("backup %s of %s warns of %q: %s", id, src.task, w.Path, w.Reason)
		if readError.MatchString(w.Reason) {
			leftOut = append(leftOut, strings.TrimPrefix(w.Path, src.taskPaths()[0]+"/"))
		}
	}

	return leftOut, err
}

func forbidFolder(share string) (repair func() error, err error) {
	return world.Forbid(share, filepath.Join("files", privateFolder))
}

// removeSecondPath takes away one of the two paths of a task.
func removeSecondPath(s *Simulation, r *choice.Source) (fault, error) {
	var tasks []string // one of the first clients has two paths
	for _, task := range slices.Sorted(maps.Keys(s.sources)) {
		if s.sources[task].twoPaths {
			tasks = append(tasks, task)
		}
	}

	src := s.sources[choice.Of(r, "source", tasks...)]
	s.note("of %s", src.task)
	move := func(from, to string) error { return errors.Join(os.Rename(from, to), src.addVersion()) }
	here, away := src.path(secondPath), filepath.Join(src.direct, secondPath)

	return fault{client: src.client, repair: func() error { return move(away, here) }}, move(here, away)
}

// acceptBackup accepts one of the last backups that are suspicious or have left something out.
func acceptBackup(s *Simulation, r *choice.Source) error {
	all := slices.DeleteFunc(s.kept(), func(b *backup) bool { return b.now.Anomaly == "" && len(b.leftOut) == 0 })
	if len(all) == 0 {
		return errNothing
	}

	return s.accept(choice.Nth(r, "of-last-two", all[max(0, len(all)-2):]).ID)
}

func (s *Simulation) accept(id string) error {
	err := s.observe()
	b := s.backups[id]
	if err != nil || b == nil {
		return err
	}

	b.source.accepted = append(b.source.accepted, b.leftOut...) // a request that fails may have arrived
	return s.command("backup", "accept", id)
}

// checkAccepted returns an error if a backup lacks a folder or a path of its task, and nobody has accepted that.
func (b *backup) checkAccepted() error {
	for _, path := range b.leftOut {
		isFolder := path == secondPath || b.versions[0][path].mode.IsDir()
		if isFolder && !b.source.accepted.cover(path) {
			return errors.New("backup " + b.ID + " lacks " + path + ", which nobody has accepted")
		}
	}

	return nil
}
