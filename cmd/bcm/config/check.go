package config

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
)

// Check prints the configuration with the origin of each value, and returns an error if a
// start would fail.
func (c Config) Check(cmd *cobra.Command, manager, asJSON bool) error {
	c.Storage.Bucket.LockFor = c.Storage.Bucket.LockPeriod() // shows the default

	settings, err := settingOrigins(cmd, c)
	if err != nil {
		return err
	}

	notes, err := c.checkHost(manager)
	if err != nil {
		return err
	}

	notes = append(notes, c.doubtfulValues()...)
	notes = append(notes, c.secretNotes(cmd.Context())...)

	found, err := c.checkBucket(cmd.Context(), manager)
	if err != nil {
		return err
	}
	if found != nil {
		notes = append(notes, found.notes...)
	}

	out := cmd.OutOrStdout()
	if asJSON {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(struct {
			Settings []settingOrigin `json:"settings"`
			Notes    []string        `json:"notes"`
			Bucket   *bucketFindings `json:"bucket,omitempty"`
		}{settings, append([]string{}, notes...), found})
	}

	return printSettings(out, settings, found, notes)
}

func printSettings(out io.Writer, settings []settingOrigin, found *bucketFindings, notes []string) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "SETTING\tVALUE\tFROM")

	for _, s := range settings {
		value, err := json.Marshal(s.Value)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", s.Key, value, s.From)
	}

	if err := w.Flush(); err != nil {
		return err
	}

	if err := found.print(out); err != nil {
		return err
	}

	for _, note := range notes {
		fmt.Fprintln(out, "note:", note)
	}

	_, err := fmt.Fprintln(out, "no mistakes were found")
	return err
}

// checkHost returns an error if a node could not start on this host. It writes nothing
// and opens no ports, because the node may be running.
func (c Config) checkHost(manager bool) (notes []string, err error) {
	errs := []error{c.checkAddresses(), c.checkFiles()}
	for name, dir := range map[string]string{
		"data_dir": c.DataDir, "storage.dir": c.Storage.Dir, "backup.scratch_dir": c.Backup.ScratchDir,
	} {
		if dir != "" {
			if err := checkWritable(dir); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", name, err))
			}
		}
	}

	if !manager {
		errs = append(errs, CheckRoles(c.Roles), c.checkStorageDir())
	}
	if err := errors.Join(errs...); err != nil {
		return nil, usage.Errorf("%v", err)
	}

	_, err = raftstore.Load(c.DataDir)
	id, idErr := datadir.Identity(c.DataDir)
	hasJoined := id != nil && id.Cluster() != ""
	isNew := errors.Is(err, raftstore.ErrNoMember) && idErr == nil && !hasJoined
	if isNew && len(c.Join) == 0 && len(c.Founders) == 0 && c.BootstrapExpect == 0 {
		needs := "--roles and --join with a join token"
		if manager {
			needs = "--founders, --join, or --bootstrap-expect for the first manager"
		}
		return []string{c.DataDir + " has no cluster yet: the first start needs " + needs}, nil
	}

	if hasJoined {
		notes = c.memberNotes(id.Holder.Certificate(), manager)
	}

	return notes, c.CheckStart(manager)
}

// doubtfulValues returns notes about values that a start accepts, but that are rarely meant.
func (c Config) doubtfulValues() (notes []string) {
	if net.ParseIP(c.AdvertiseHost).IsUnspecified() {
		notes = append(notes, "advertise_host: other nodes can't connect to "+c.AdvertiseHost+"; give this host's name")
	}
	if c.Storage.Dir != "" && !filepath.IsAbs(c.Storage.Dir) {
		notes = append(notes, "storage.dir depends on the folder in which the agent starts; begin it with /")
	}

	return notes
}

// memberNotes returns what a node that belongs to a grid should know.
func (c Config) memberNotes(cert *x509.Certificate, manager bool) (notes []string) {
	if now := time.Now(); now.Before(cert.NotBefore) {
		notes = append(notes, fmt.Sprintf("this host's clock shows %s, but the node's certificate is from %s: "+
			"the clock is behind, or a manager's was ahead. If the clock is right, the start replaces the certificate",
			now.UTC().Format(time.RFC3339), cert.NotBefore.Format(time.RFC3339)))
	}
	if c.JoinFile != "" {
		if _, err := ReadJoinFile(c.JoinFile); err != nil {
			notes = append(notes, fmt.Sprintf("this node has joined, but could not do so again: join_file: %v", err))
		}
	}

	if manager && c.BootstrapExpect > 0 && len(c.Join) == 0 {
		notes = append(notes, "remove bootstrap_expect: if the data directory is ever lost, "+
			"it makes this manager create a second cluster")
	}

	return notes
}

// checkAddresses returns an error for addresses without a valid port.
func (c Config) checkAddresses() error {
	var errs []error
	check := func(key string, value any) {
		address, _ := value.(string)
		if address == "" {
			return
		}

		_, port, err := net.SplitHostPort(address)
		if err == nil {
			_, err = net.DefaultResolver.LookupPort(context.Background(), "tcp", port) // reads only a local file
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %q is not an address such as 10.0.0.1:7443 or :7443: %w",
				key, address, err))
		}
	}

	flatten("listen.", reflect.ValueOf(c.Listen), check)
	flatten("advertise.", reflect.ValueOf(c.Advertise), check)
	return errors.Join(errs...)
}

// checkFiles checks the files that the configuration names.
func (c Config) checkFiles() error {
	var errs []error
	if c.AdminPasswordFile != "" && c.BootstrapExpect > 0 {
		_, _, err := InitialAdminPassword(c.AdminPasswordFile)
		errs = append(errs, err)
	}

	if c.Gossip.KeyFile != "" {
		_, _, err := ReadGossipKey(c.Gossip.KeyFile)
		errs = append(errs, err)
	}

	_, err := c.HTTPS.ACME.ReadCA()
	errs = append(errs, err)
	if dir := c.Sesam.IniDir; dir != "" {
		if info, err := os.Stat(dir); err != nil {
			errs = append(errs, fmt.Errorf("sesam.ini_dir: %w", err))
		} else if !info.IsDir() {
			errs = append(errs, fmt.Errorf("sesam.ini_dir: %s is not a directory", dir))
		}
	}

	return errors.Join(errs...)
}

// checkWritable returns an error if this user can't write to a directory or create it.
func checkWritable(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}

	isMissing := func(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR) }

	info, err := os.Stat(dir)
	for isMissing(err) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		info, err = os.Stat(dir)
	}

	switch {
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	}

	if err := unix.Faccessat(unix.AT_FDCWD, dir, unix.W_OK|unix.X_OK, unix.AT_EACCESS); err != nil {
		return fmt.Errorf("this user can't write to %s: %w", dir, err)
	}

	return nil
}
