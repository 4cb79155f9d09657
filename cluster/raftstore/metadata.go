package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"bcm/fsm"
	"bcm/internal/jsonfile"
)

// firstFormat is the format of a new data directory. The format follows the active version of
// the state, so that an older program refuses the directory before it opens the log.
const firstFormat = 1

const metadataFile = "cluster.json"

// Errors about data directories. The errors that wrap them say what to do.
var (
	ErrNoMember    = errors.New("the data directory does not belong to a cluster yet")
	ErrOtherMember = errors.New("the data directory belongs to another member")
	ErrLogGone     = errors.New("the log is missing from the data directory")
	ErrDamaged     = errors.New("the data directory is damaged")
)

// Metadata describes the member to which a data directory belongs. Once it exists, the directory is
// never silently initialised again: a member that has lost its log has forgotten its vote, and must
// rejoin with another id.
type Metadata struct {
	Format     int    `json:"format"`
	Cluster    string `json:"cluster"`
	ID         string `json:"id"`
	Name       string `json:"name"`
	Generation int    `json:"generation"`    // increases when the cluster is recovered after losing its majority
	Log        string `json:"log,omitempty"` // format of the log; empty until the log exists
}

// CheckNew returns an error that wraps fs.ErrExist if dir belongs to a member already.
func CheckNew(dir string) error {
	path := filepath.Join(dir, metadataFile)
	if _, err := os.Stat(path); err == nil {
		return fmt.Errorf("%s: %w", path, fs.ErrExist)
	}
	return nil
}

// Create writes the metadata of a new member into dir, which must exist. The error is that of
// [CheckNew] if dir belongs to a member already.
func Create(dir string, m Metadata) error {
	if err := CheckNew(dir); err != nil {
		return err
	}

	m.Format, m.Log = firstFormat, ""
	if m.Cluster == "" || m.ID == "" || m.Name == "" {
		return errors.New("a member needs a cluster, an id and a name")
	}

	return m.Save(dir)
}

// Load reads the metadata of a data directory. The error wraps [ErrNoMember], [jsonfile.ErrNewer] or
// [ErrDamaged].
func Load(dir string) (Metadata, error) {
	path := filepath.Join(dir, metadataFile)
	m, err := metadataIn(dir).Read()
	if errors.Is(err, fs.ErrNotExist) {
		return Metadata{}, fmt.Errorf("%w: %s is missing; create a cluster or join one", ErrNoMember, path)
	}
	if errors.Is(err, jsonfile.ErrNewer) {
		return Metadata{}, err
	}
	if err != nil {
		return Metadata{}, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if m.Format < 1 || m.Cluster == "" || m.ID == "" {
		return Metadata{}, fmt.Errorf("%w: %s lacks the format, cluster or id", ErrDamaged, path)
	}

	return m, nil
}

// checkOwner returns an error if the directory is not that of the configured member.
func (m Metadata) checkOwner(cfg Config) error {
	if m.Cluster != cfg.Cluster {
		return fmt.Errorf("%w: %s belongs to cluster %s, not %s; use another directory",
			ErrOtherMember, cfg.Dir, m.Cluster, cfg.Cluster)
	}
	if m.ID != cfg.ID {
		return fmt.Errorf("%w: %s belongs to member %s, not %s; use another directory",
			ErrOtherMember, cfg.Dir, m.ID, cfg.ID)
	}
	if m.Log != "" && m.Log != cfg.Log {
		return fmt.Errorf("%w: %s has a log of type %q, not %q; restore that setting, or join with a new directory",
			ErrOtherMember, cfg.Dir, m.Log, cfg.Log)
	}

	return nil
}

func metadataIn(dir string) jsonfile.File[Metadata] {
	return jsonfile.File[Metadata]{
		Path:   filepath.Join(dir, metadataFile),
		Mode:   0o600,
		Format: fsm.Version,
	}
}

// Save replaces the metadata atomically and durably.
func (m Metadata) Save(dir string) error { return metadataIn(dir).Write(m) }

// RaiseFormat records the active version of the stored formats in the metadata, so that programs
// which do not support it refuse the directory.
func (s *Store) RaiseFormat(active int) error {
	if active <= s.format {
		return nil
	}

	m, err := Load(s.dir)
	if err != nil {
		return err
	}

	if m.Format < active {
		m.Format = active
		if err := m.Save(s.dir); err != nil {
			return err
		}

		s.log.Info(
			"a newer version of the stored formats is active: older programs cannot open this directory any more",
			"version", active)
	}

	s.format = active
	return nil
}
