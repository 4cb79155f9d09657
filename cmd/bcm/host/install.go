package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"bcm/cmd/bcm/cli/usage"
	"bcm/deploy"
	"bcm/internal/remove"
)

// The places of the program. The first wins, in PATH and in systemd.
const (
	LocalProgram    = "/usr/local/bin/bcm"
	PackagedProgram = "/usr/bin/bcm"
)

// These files say that [Install] has begun or ended. By them, a package knows that it may remove the installation.
const (
	installingFile = "/usr/local/share/bcm/setup.installing"
	installedFile  = "/usr/local/share/bcm/setup.installed"
)

// Installation is the program that the services of this host run.
type Installation struct {
	Program    string // "" if there is none
	IsComplete bool   // it has its units
}

// Installed returns the installation on this host. A program that somebody has only copied is an incomplete one.
func Installed() Installation {
	switch {
	case exists("/usr/local/lib/systemd/system/bcm-agent.service") && exists(LocalProgram):
		return Installation{LocalProgram, !exists(installingFile)}
	case exists("/usr/lib/systemd/system/bcm-agent.service") && exists(PackagedProgram):
		return Installation{PackagedProgram, true}
	case exists(LocalProgram):
		return Installation{Program: LocalProgram}
	}

	return Installation{}
}

// exitRejected is the exit code of install.sh if it has changed nothing, because the program rejects a configuration.
const exitRejected = 78

// Install installs a program below /usr/local, with its units, and restarts the services that run. It returns what
// the script says about them. If the program rejects the configuration of one of them, Install changes nothing.
func Install(ctx context.Context, program string) (string, error) {
	dir, err := os.MkdirTemp("", "bcm-install-")
	if err != nil {
		return "", err
	}
	defer func() { _ = remove.Tree(dir) }() // it has no secrets

	scripts := filepath.Join(dir, "deploy")
	err = errors.Join(os.CopyFS(scripts, deploy.Files), os.MkdirAll(filepath.Dir(installingFile), 0o755))
	if err != nil {
		return "", err
	}

	wasInterrupted := exists(installingFile)
	if err := os.WriteFile(installingFile, nil, 0o644); err != nil {
		return "", err
	}

	out, err := run(ctx, "env", "PREFIX=/usr/local", "DESTDIR=", "RUN=", "PROGRAM="+program,
		"PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin", // su keeps a PATH without useradd
		"sh", filepath.Join(scripts, "install.sh"))
	failed, ok := errors.AsType[*commandError](err)
	if ok && failed.exitCode == exitRejected {
		rejection := usage.Errorf("%s", failed.output)
		if wasInterrupted {
			return "", rejection
		}

		return "", errors.Join(rejection, os.Remove(installingFile)) // the old installation is still complete
	}
	if err != nil {
		return "", err
	}

	_, aboutServices, _ := strings.Cut(out, "\n")
	return aboutServices, os.Rename(installingFile, installedFile)
}

// VersionOf asks a program for its version.
func VersionOf(ctx context.Context, program string) (string, error) {
	out, err := run(ctx, program, "version", "--json")
	if err != nil {
		return "", err
	}

	var build struct{ Version string }
	if json.Unmarshal([]byte(out), &build) != nil || build.Version == "" {
		return "", fmt.Errorf("%s doesn't tell its version, so it may be another program than bcm", program)
	}

	return build.Version, nil
}
