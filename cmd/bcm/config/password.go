package config

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/textfile"
	"bcm/pki"
)

// InitialAdminPassword reads the first administrator's password from a file, or generates one.
func InitialAdminPassword(file string) (password string, generated bool, err error) {
	if file == "" {
		return pki.NewBearer(""), true, nil
	}

	if password, err = readPassword(file); err != nil {
		return "", false, err
	}

	if err := pki.CheckPasswordPolicy(password, datadir.FirstAdmin); err != nil {
		return "", false, usage.Errorf("the first administrator's password in %s: %v", file, err)
	}

	return password, false, nil
}

func readPassword(file string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", fmt.Errorf("the first administrator's password: %w", err)
	}
	defer f.Close()

	password, err := textfile.FirstLine(f, file)
	if err != nil {
		return "", usage.Errorf("the first administrator's password: %v", err)
	}

	return strings.TrimSpace(password), nil
}

// Viewer returns views of the cluster's state.
type Viewer interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
}

// WarnUnusedPassword warns if admin_password_file doesn't contain the administrator's password.
// The file only counts when the cluster is created, but people also change it to reset a
// forgotten password.
func (c Config) WarnUnusedPassword(ctx context.Context, cluster Viewer, log hclog.Logger) {
	if c.AdminPasswordFile == "" {
		return
	}

	if _, err := os.Stat(c.AdminPasswordFile); os.IsNotExist(err) {
		return // the file was deleted after the installation
	}

	v := awaitUsers(ctx, cluster)
	if v == nil || isAdminPassword(v, c.AdminPasswordFile) {
		return
	}

	log.Warn("admin_password_file is not used: it only sets the password when the cluster is created",
		"file", c.AdminPasswordFile,
		"remedy", "remove the setting; to set a new password, run as root: "+
			"bcm manager reset-password --data-dir "+advice.Quote(c.DataDir))
}

// awaitUsers returns the newest view once the cluster has a leader and users, or nil when ctx ends.
func awaitUsers(ctx context.Context, cluster Viewer) *fsm.View {
	for {
		v, err := cluster.View(ctx, fsm.Linearizable())
		if err == nil && v.Users.Len() > 0 {
			return v
		}

		if err := backoff.Sleep(ctx, time.Second); err != nil {
			return nil
		}
	}
}

// isAdminPassword reports whether a file contains the password of the first administrator.
func isAdminPassword(v *fsm.View, file string) bool {
	admin, ok := v.Users.Named(datadir.FirstAdmin)
	if !ok {
		return false
	}

	password, err := readPassword(file)
	if err != nil {
		return false
	}

	matches, err := pki.CheckPassword(admin.Password, password)

	return err == nil && matches
}
