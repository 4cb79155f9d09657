package target

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/internal/mounttable"
)

// FileSystem returns the type of the target's file system, or 0 if it is unknown.
func (t *Target) FileSystem() uint32 {
	var st unix.Statfs_t
	if unix.Statfs(t.dir, &st) != nil {
		return 0
	}

	return uint32(st.Type)
}

// CheckNoMounts returns an error if a file system is mounted below the target. A workspace proves
// nothing about it, and a node that lacks the mount would write to the hidden directory.
func (t *Target) CheckNoMounts() error {
	dir, err := t.resolved()
	if err != nil {
		return err
	}

	mounts, err := mounttable.Read()
	if err != nil {
		return err
	}

	for _, m := range mounts {
		if m.Point != dir && strings.HasPrefix(m.Point, strings.TrimSuffix(dir, "/")+"/") {
			return fmt.Errorf("another file system is mounted at %s", m.Point)
		}
	}

	return nil
}

// mountView has the mounts of this process as they were at one moment. Its paths are absolute and without links.
type mountView struct {
	dir     string // of the target
	byPoint map[string]mounttable.Mount
	parents map[string]bool // the directories above mount points
}

func readMounts(dir string) *mountView {
	v := &mountView{
		dir:     filepath.Join(splitExisting(dir)),
		byPoint: map[string]mounttable.Mount{},
		parents: map[string]bool{},
	}

	mounts, _ := mounttable.Read() // without the table, none are known
	for _, m := range mounts {
		v.byPoint[m.Point] = m
		for at := m.Point; len(at) > 1; at = filepath.Dir(at) {
			v.parents[filepath.Dir(at)] = true
		}
	}

	return v
}

// splitExisting returns the part of an absolute path that exists, without links, and the rest.
func splitExisting(dir string) (existing, rest string) {
	existing, rest, err := backup.SplitExisting(dir)
	if err != nil {
		return dir, "" // the restore fails when it opens the directory
	}

	return existing, rest
}

func (v *mountView) isPoint(dir string) bool { return v.byPoint[dir].Point != "" }

func (v *mountView) containing(dir string) mounttable.Mount {
	for dir != "/" && !v.isPoint(dir) {
		dir = filepath.Dir(dir)
	}
	return v.byPoint[dir]
}

// holdsOnlyMounts reports whether a directory has nothing but mount points and the directories that lead to them.
// Unless used is set, the mounted file systems must have no files either.
func (v *mountView) holdsOnlyMounts(dir string, used bool) bool {
	if !v.parents[dir] && !v.isPoint(dir) {
		return false
	}

	opened, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return false
	}
	defer func() { _ = opened.Close() }() // it was only read from

	names, err := opened.Readdirnames(len(v.byPoint) + 2) // so many names can't all qualify
	names = slices.DeleteFunc(names, func(name string) bool { return name == backup.LostAndFound })

	// The names come first, because a look into a mount may wait for its server.
	isOrdinary := func(name string) bool {
		at := filepath.Join(dir, name)
		return !v.parents[at] && !v.isPoint(at)
	}
	hasFiles := func(name string) bool {
		at := filepath.Join(dir, name)
		return !(used && v.isPoint(at)) && !v.holdsOnlyMounts(at, used)
	}

	listed := err == nil || errors.Is(err, io.EOF)
	return listed && !slices.ContainsFunc(names, isOrdinary) && !slices.ContainsFunc(names, hasFiles)
}

// IsMountPoint reports whether a file system is mounted at a path.
func (t *Target) IsMountPoint(rel string) bool {
	return t.mounts().isPoint(filepath.Join(t.mounts().dir, rel))
}

// HasMountsBelow reports whether a file system is mounted inside a directory.
func (t *Target) HasMountsBelow(rel string) bool {
	return t.mounts().parents[filepath.Join(t.mounts().dir, rel)]
}
