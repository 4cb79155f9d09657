package host

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"

	"bcm/agent"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/deploy"
)

// ConfigDir has the configurations of all services.
const ConfigDir = "/etc/bcm"

const (
	managerUnit = "bcm-manager"
	agentUnit   = "bcm-agent"
)

// Service is a systemd service that runs a node, or could.
type Service struct {
	Unit       string
	ConfigFile string
	Config     config.Config   // in that file; without one, what it will be at first
	Identity   *agent.Identity // nil if the data directory has none

	isEdited bool
}

// Manager returns the service of the manager.
func Manager() (*Service, error) { return loadShipped(managerUnit, "bcm.yaml") }

// HasAgentService reports whether a package or a script has installed the service of the first agent.
func HasAgentService() bool { return exists(filepath.Join(ConfigDir, "agent.yaml")) }

// Agents returns the service of the first agent, and then the instances that have a configuration.
func Agents() ([]*Service, error) {
	first, err := loadShipped(agentUnit, "agent.yaml")
	if err != nil {
		return nil, err
	}

	files, err := filepath.Glob(instanceFile("*"))
	if err != nil {
		return nil, err
	}

	all := []*Service{first}
	for _, file := range files {
		s, err := Instance(strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "agent-"), ".yaml"))
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}

	return all, nil
}

func instanceFile(name string) string { return filepath.Join(ConfigDir, "agent-"+name+".yaml") }

// notInUnits matches what systemd doesn't allow in the name of an instance.
var notInUnits = regexp.MustCompile(`[^A-Za-z0-9_.-]`)

// Instance returns the service of a further agent, by the name of its node.
func Instance(node string) (*Service, error) {
	name := notInUnits.ReplaceAllString(node, "_")
	c := config.Default()
	c.DataDir = "/var/lib/bcm-agent-" + name

	s := &Service{Unit: agentUnit + "@" + name, ConfigFile: instanceFile(name), Config: c}
	return s, s.load()
}

// loadShipped returns a service whose configuration comes with the program.
func loadShipped(unit, file string) (*Service, error) {
	text, err := deploy.Files.ReadFile(file)
	if err != nil {
		return nil, err
	}

	s := &Service{Unit: unit, ConfigFile: filepath.Join(ConfigDir, file)}
	if s.Config, err = config.Parse(file, text); err != nil {
		return nil, err
	}

	return s, s.load()
}

// load replaces the first configuration by that of the file, if there is one, and reads the identity.
func (s *Service) load() error {
	c, err := config.ReadFile(s.ConfigFile)
	switch {
	case err == nil:
		s.isEdited = !reflect.DeepEqual(c, s.Config)
		s.Config = c
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}

	return s.ReadIdentity()
}

// ReadIdentity reads the identity again, for example after the node has joined.
func (s *Service) ReadIdentity() (err error) {
	s.Identity, err = datadir.Identity(s.Config.DataDir)
	return err
}

// IsInstance reports whether the service is that of a further agent.
func (s *Service) IsInstance() bool { return strings.Contains(s.Unit, "@") }

// IsEdited reports whether the configuration differs from the one that bcm ships.
func (s *Service) IsEdited() bool { return s.isEdited }

// HasConfigFile reports whether the configuration exists.
func (s *Service) HasConfigFile() bool { return exists(s.ConfigFile) }

// HasJoined reports whether the node belongs to a grid.
func (s *Service) HasJoined() bool {
	hasCluster := s.Identity != nil && s.Identity.Cluster() != ""
	if s.Unit != managerUnit {
		return hasCluster
	}

	_, err := raftstore.Load(s.Config.DataDir)
	return hasCluster && !errors.Is(err, raftstore.ErrNoMember)
}

// Name returns the name of the node. It may be empty before the node has joined.
func (s *Service) Name() string {
	if s.HasJoined() {
		return s.Identity.Name()
	}

	return s.Config.Name
}

// Roles returns the roles of the node. They may be empty before the node has joined.
func (s *Service) Roles() []string {
	if s.HasJoined() {
		return s.Identity.Holder.Identity().Roles
	}

	return s.Config.Roles
}

// exists reports whether there is a file, or may be one that can't be seen.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
