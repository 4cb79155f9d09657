package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"bcm/agent/sesam"
	"bcm/fsm"
)

// Sesam describes the SEP sesam server on the same host, whose certificates this node installs.
type Sesam struct {
	IniDir   string        `yaml:"ini_dir"` // the server's ini directory
	Reload   []string      `yaml:"reload"`  // command that makes the server reload its certificate
	DataPort SesamDataPort `yaml:"data_port"`
}

// SesamDataPort names the files of the server's TLS data port. They have no known default.
type SesamDataPort struct {
	Cert   string   `yaml:"cert_file"`
	Key    string   `yaml:"key_file"`
	CA     string   `yaml:"ca_file"` // optional
	Reload []string `yaml:"reload"`
}

// Host describes the server to the role sesam-server.
func (c Sesam) Host() sesam.Host {
	return sesam.Host{IniDir: c.IniDir, Reload: c.Reload, DataPort: sesam.Files(c.DataPort)}
}

func (c Sesam) validate() error {
	data := c.DataPort

	switch {
	case c.IniDir != "" && (!filepath.IsAbs(c.IniDir) || len(c.Reload) == 0):
		return errors.New("sesam: ini_dir must be an absolute path, " +
			"and reload a command with its arguments, such as [sm_main, reload, rmi]")
	case data.Cert+data.Key+data.CA == "" && len(data.Reload) == 0:
		return nil
	case c.IniDir == "" || data.Cert == "" || data.Key == "" || len(data.Reload) == 0:
		return errors.New("sesam.data_port needs cert_file, key_file and reload, and also sesam.ini_dir")
	}

	host := c.Host()
	used := []string{host.Files(fsm.RESTPort).Cert, host.Files(fsm.RESTPort).Key}
	for _, path := range []string{data.Cert, data.Key, data.CA} {
		if path != "" && !filepath.IsAbs(path) {
			return fmt.Errorf("sesam.data_port: %q must be an absolute path", path)
		}
		if slices.Contains(used, filepath.Clean(path)) {
			return fmt.Errorf("sesam.data_port: %s is used twice; each certificate and key needs its own file", path)
		}

		used = append(used, filepath.Clean(path))
	}

	return nil
}
