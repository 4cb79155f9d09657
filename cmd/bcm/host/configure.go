package host

import (
	"maps"
	"os"
	"strings"

	"bcm/agent"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
)

// ownFileHeader begins the files that bcm creates. By it, a purge of the package knows them.
const ownFileHeader = "# bcm has written this file. You may change it.\n"

// CheckSettings returns an error if [Service.Configure] would have to change a configuration that somebody has edited.
func (s *Service) CheckSettings(wanted config.Settings) error {
	lacking := s.Config.Lacks(wanted)
	if len(lacking) == 0 || !s.isEdited {
		return nil
	}

	text, err := lacking.YAML()
	if err != nil {
		return err
	}

	return usage.Errorf("%s has been edited, so bcm doesn't change it. Put these settings into it, and try again:\n%s",
		s.ConfigFile, strings.TrimSpace(string(text)))
}

// Configure gives the configuration some settings. It creates that of an instance, and appends to a shipped one.
func (s *Service) Configure(wanted config.Settings) error {
	if err := s.CheckSettings(wanted); err != nil {
		return err
	}

	added := config.Settings{}
	maps.Copy(added, s.Config.Lacks(wanted))

	var text []byte
	switch {
	case s.IsInstance() && !s.HasConfigFile():
		added["data_dir"] = s.Config.DataDir
		text = []byte(ownFileHeader + "# agent.yaml explains the keys.\n")
	case len(added) == 0:
		return nil
	default:
		old, err := os.ReadFile(s.ConfigFile)
		if err != nil {
			return err
		}
		text = append(old, "\n# bcm has added the following settings. They override those above.\n---\n"...)
	}

	settings, err := added.YAML()
	if err != nil {
		return err
	}
	if err := writeConfig(s.ConfigFile, append(text, settings...)); err != nil {
		return err
	}

	return s.load()
}

// writeConfig replaces a file at once, with one that the user bcm can read.
func writeConfig(path string, text []byte) error {
	owner, err := serviceUser()
	if err != nil {
		return err
	}

	next := path + ".new"
	if err := agent.WriteFile(next, text, 0o640); err != nil {
		return err
	}
	if err := os.Chown(next, 0, int(owner.Gid)); err != nil {
		return err
	}

	return os.Rename(next, path)
}
