package setup

import (
	"bytes"
	"crypto/sha256"
	"io"
	"os"
	"strings"

	"bcm/api/program"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/host"
)

// checkProgram returns an error if this host has another program than the running one. Setup would have to overwrite
// it, or write files that it might not understand.
func (s *setup) checkProgram() error {
	present := host.Installed()
	if present.Program == "" || isRunningProgram(present.Program) {
		return nil
	}

	version, err := host.VersionOf(s.cmd.Context(), present.Program)
	switch {
	case err != nil:
		return usage.Errorf("%s is in the way, and setup doesn't overwrite it: %v", present.Program, err)
	case present.IsComplete && version == daemon.Version:
		return nil
	case present.Program == host.PackagedProgram:
		return usage.Errorf("a package has installed bcm %s, but this is %s; run %s setup, or update the package",
			version, daemon.Version, present.Program)
	}

	return usage.Errorf("%s is bcm %s, but this is %s; run that one, or first replace it: %s setup --update",
		present.Program, version, daemon.Version, os.Args[0])
}

// isRunningProgram reports whether a file has the same content as the program of this process.
func isRunningProgram(path string) bool {
	own, errOwn := os.Stat(program.Running)
	other, errOther := os.Stat(path)
	if errOwn != nil || errOther != nil || own.Size() != other.Size() {
		return false
	}
	if os.SameFile(own, other) {
		return true
	}

	sum := hashOf(path)
	return sum != nil && bytes.Equal(sum, hashOf(program.Running))
}

// hashOf returns the hash of a file, or nil if it can't be read.
func hashOf(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()

	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return nil
	}

	return sum.Sum(nil)
}

// ensureInstalled installs the running program, unless the host has it.
func (s *setup) ensureInstalled() error {
	if host.Installed().IsComplete {
		return nil
	}

	own, err := os.Executable()
	if err != nil {
		return err
	}

	return s.install(own, daemon.Version)
}

func (s *setup) install(file, version string) (err error) {
	aboutServices := ""
	if !s.dryRun {
		if aboutServices, err = host.Install(s.cmd.Context(), file); err != nil {
			return err
		}
	}

	s.report(installed, "%s %s", host.LocalProgram, version)
	for line := range strings.Lines(aboutServices) {
		s.say("%s", strings.TrimSpace(line))
	}

	return nil
}
