package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"time"

	"bcm/api/program"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/host"
	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/pki"
)

// updateProgram installs the running program in place of another one. If it is the installed one, it fetches that of
// the managers.
func (s *setup) updateProgram() error {
	present := host.Installed()

	switch {
	case present.Program == "":
		return usage.Errorf("bcm is not installed here, so there is nothing to update; see bcm setup --help")
	case present.Program == host.PackagedProgram:
		return usage.Errorf("a package has installed bcm here; update it with apt, dnf or zypper")
	case isRunningProgram(present.Program) && present.IsComplete:
		return s.updateFromManagers()
	}

	version, err := host.VersionOf(s.cmd.Context(), present.Program)
	if err != nil {
		return err
	}
	if isOlder(daemon.Version, version) {
		return usage.Errorf("the installed bcm %s is newer than this one, %s, and stays", version, daemon.Version)
	}

	own, err := os.Executable()
	if err != nil {
		return err
	}

	return s.install(own, daemon.Version)
}

var versionNumber = regexp.MustCompile(`^v?(\d+)\.(\d+)\.(\d+)`)

// isOlder compares the numbers of two versions. Builds with the same number have no order.
func isOlder(a, b string) bool {
	parse := func(version string) (numbers []int) {
		for _, text := range versionNumber.FindStringSubmatch(version) {
			if n, err := strconv.Atoi(text); err == nil {
				numbers = append(numbers, n)
			}
		}

		return numbers
	}

	return slices.Compare(parse(a), parse(b)) < 0
}

// offer is the program that a manager hands out.
type offer struct {
	address, version string
	client           *http.Client // verifies that manager
}

func (s *setup) updateFromManagers() error {
	n, err := readNodes()
	if err != nil {
		return err
	}
	if len(n.joined()) == 0 {
		return usage.Errorf("this host belongs to no grid; to update it, run the new program: ./bcm setup --update")
	}

	newest, err := findNewestOffer(s.cmd.Context(), n.joined())
	switch {
	case err != nil:
		return err
	case newest.version == "" || newest.version == daemon.Version:
		s.say("nothing to do: no manager has a newer bcm than %s. To install a new one, run it: ./bcm setup --update",
			daemon.Version)
		return nil
	case isOlder(newest.version, daemon.Version):
		return usage.Errorf("the installed bcm %s is newer than the managers', %s, and stays",
			daemon.Version, newest.version)
	case s.dryRun:
		s.report(installed, "%s %s from %s", host.LocalProgram, newest.version, newest.address)
		return nil
	}

	s.note("downloading bcm %s from %s", newest.version, newest.address)
	file := filepath.Join(filepath.Dir(host.LocalProgram), ".bcm-update") // /tmp may forbid programs
	defer func() { _ = os.Remove(file) }()                                // the next update overwrites it

	if err := newest.download(s.cmd.Context(), file); err != nil {
		return fmt.Errorf("downloading from %s: %w", newest.address, err)
	}

	// The new program brings its own units, and takes the lock itself.
	s.release()
	install := exec.CommandContext(s.cmd.Context(), file, "setup", "--update")
	install.Stdout, install.Stderr = s.cmd.OutOrStdout(), s.cmd.ErrOrStderr()

	return install.Run()
}

// findNewestOffer asks the managers of this host's grid. The offer is empty if the only manager is on this host.
func findNewestOffer(ctx context.Context, joined []*host.Service) (newest offer, err error) {
	identity := joined[len(joined)-1].Identity
	if slices.ContainsFunc(joined, func(s *host.Service) bool { return s.Identity.Cluster() != identity.Cluster() }) {
		return newest, usage.Errorf("this host belongs to several grids; run the new program: ./bcm setup --update")
	}

	var errs []error
	for _, manager := range identity.Managers() {
		o, err := askForOffer(ctx, identity.Holder, manager)
		if err != nil {
			errs = append(errs, fmt.Errorf("manager at %s: %w", manager.Address, err))
			continue
		}

		isNews := newest.version == daemon.Version && !isOlder(o.version, newest.version)
		if newest.version == "" || isNews || isOlder(newest.version, o.version) {
			newest = o
		}
	}

	if newest.version != "" {
		return newest, nil
	}

	return newest, errors.Join(errs...)
}

func askForOffer(ctx context.Context, identity *pki.Holder, manager fsm.Peer) (offer, error) {
	trust := identity.ClientTLS(transport.ALPNAgent, manager.ID)
	o := offer{address: manager.Address, client: &http.Client{Transport: &http.Transport{
		DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return dial.TLS(ctx, address, trust)
		},
		DisableKeepAlives: true,
	}}}

	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	res, err := o.request(ctx, http.MethodHead)
	if err != nil {
		return o, err
	}
	defer res.Body.Close()

	if arch := res.Header.Get(program.ArchHeader); arch != runtime.GOARCH {
		return o, fmt.Errorf("it has bcm for %s, but this machine needs it for %s", arch, runtime.GOARCH)
	}

	o.version = res.Header.Get(program.VersionHeader)
	return o, nil
}

func (o offer) request(ctx context.Context, method string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+o.address+program.AgentPath, nil)
	if err != nil {
		return nil, err
	}

	res, err := o.client.Do(req)
	if err != nil || res.StatusCode == http.StatusOK {
		return res, err
	}

	return nil, errors.Join(fmt.Errorf("it hands out no program (%s)", res.Status), res.Body.Close())
}

// download writes the program to a file. TLS protects its content, and HTTP its length.
func (o offer) download(ctx context.Context, file string) error {
	res, err := o.request(ctx, http.MethodGet)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	f, err := os.OpenFile(file, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o700)
	if err != nil {
		return err
	}

	_, err = io.Copy(f, res.Body)
	return errors.Join(err, f.Close())
}
