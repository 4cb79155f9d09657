package config

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	"bcm/pki"
)

// validate reports all errors at once.
func (c *Config) validate() error {
	return errors.Join(c.validatePaths(), c.validateNode(), c.validateRoles(), c.validateServices(),
		c.Storage.Bucket.validate())
}

// validateNode checks the settings that every node has.
func (c *Config) validateNode() error {
	var errs []error
	if c.DataDir == "" {
		errs = append(errs, errors.New("data_dir: must not be empty"))
	}
	if !isLogLevel(c.LogLevel) {
		errs = append(errs, fmt.Errorf("log_level: %q is not one of trace, debug, info, warn, error", c.LogLevel))
	}
	if !slices.Contains([]int{0, 1, 3, 5, 7, 9}, c.BootstrapExpect) {
		errs = append(errs, fmt.Errorf("bootstrap_expect: %d managers; must be 1, 3, 5, 7 or 9", c.BootstrapExpect))
	}

	for _, seed := range c.Seeds {
		_, _, err := net.SplitHostPort(seed)
		if err != nil && !pki.IsHost(trimBrackets(seed)) {
			errs = append(errs, fmt.Errorf("seeds: %q is not the address of a manager, such as manager-1:7444", seed))
		}
	}

	if c.AdvertiseHost != "" && !pki.IsHost(c.AdvertiseHost) {
		errs = append(errs, fmt.Errorf(
			"advertise_host: %q is neither a host name nor an IP address; "+
				"set ports with advertise.api and the other advertise keys",
			c.AdvertiseHost))
	}

	return errors.Join(errs...)
}

// validateRoles checks the settings for backups, storages and SEP sesam servers.
func (c *Config) validateRoles() error {
	var errs []error
	if c.Slots < 1 || c.Slots > 1024 {
		errs = append(errs, fmt.Errorf("slots: %d must be between 1 and 1024", c.Slots))
	}
	if c.Storage.MinAge <= 0 || c.Storage.MinAge >= 24*time.Hour {
		errs = append(errs, fmt.Errorf("storage.min_age: %v must be more than 0 and less than 24h", c.Storage.MinAge))
	}

	scratch := c.Backup.ScratchDir
	if scratch != "" && !filepath.IsAbs(scratch) {
		errs = append(errs, fmt.Errorf("backup.scratch_dir: %q must be an absolute path, such as /srv/drills", scratch))
	}

	for _, dir := range c.Backup.RestoreFolders {
		if !filepath.IsAbs(dir) {
			errs = append(errs,
				fmt.Errorf("backup.restore_folders: %q must be an absolute path, such as /srv/restore", dir))
		}
	}

	return errors.Join(append(errs, c.Sesam.validate())...)
}

// validateServices checks the settings for HTTPS and for background work.
func (c *Config) validateServices() error {
	var errs []error
	if err := c.HTTPS.ACME.validate(); err != nil {
		errs = append(errs, err)
	}
	if err := checkRange("retry_within", c.MaxRetryPause, 5*time.Second, 6*time.Hour); err != nil {
		errs = append(errs, err)
	}
	if err := checkRange("failover_after", c.FailoverAfter, 0, 30*24*time.Hour); err != nil {
		errs = append(errs, err)
	}
	if err := c.Notifications.validate(); err != nil {
		errs = append(errs, err)
	}
	if _, err := c.Proxies(); err != nil {
		errs = append(errs, err)
	}
	if c.LateRenewal < 0 {
		errs = append(errs, errors.New("late_renewal: must not be negative; 0 means no limit"))
	}
	if c.Storage.KeepDeleted < 0 || c.Storage.ScrubRate < 0 || c.Storage.CopyRate < 0 {
		errs = append(errs, errors.New("storage: keep_deleted, scrub_rate and copy_rate must not be negative"))
	}
	if c.Storage.Removable && (c.Storage.Dir == "" || c.Storage.Bucket.Enabled()) {
		errs = append(errs, errors.New("storage.removable: needs storage.dir on the removable disk, and no bucket"))
	}

	return errors.Join(errs...)
}
