package setup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/datadir"
)

// gridTimeout is how long setup waits for a new grid to do something.
const gridTimeout = 2 * time.Minute

// localAddress returns the address of the manager's API on this host.
func (v *server) localAddress() string { return onThisHost(v.manager.Config.Listen.API) }

// onThisHost returns an address for a port that listens here. It stays when the host gets another one.
func onThisHost(listen string) string {
	host, port, _ := net.SplitHostPort(listen) // the manager's start reports an invalid one
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}

	return net.JoinHostPort(host, port)
}

// logIn connects to the grid with root's login, or else with the password of a setup that is not finished.
func (v *server) logIn() (err error) {
	if !v.marker.IsFinished {
		if v.secrets, err = secretsFile(v.manager.Config.DataDir).Read(); err != nil {
			return err
		}
	}

	if v.connect(v.app) == nil {
		return nil
	}

	advice := fmt.Sprintf("log in as an administrator, and run this command again: "+
		"%s login --addr https://%s --cacert %s",
		bcm(), v.localAddress(), v.caFile())
	if v.secrets.Password.Text == "" {
		return errors.New("setup needs root's login to this grid, which has ended or is missing; " + advice)
	}

	if err := v.logInWithPassword(); err != nil {
		return fmt.Errorf("setup can't log in (%v); %s", err, advice) //nolint:errorlint // wrapping adds another hint
	}

	return nil
}

func (v *server) caFile() string {
	return filepath.Join(v.manager.Config.DataDir, datadir.IdentityDir, "ca.pem")
}

// connect takes the grid that a command would use, if that is the one on this machine.
func (v *server) connect(app *command.App) error {
	g, err := app.Grid()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(v.cmd.Context(), 15*time.Second)
	defer cancel()

	res, err := g.API.GetCluster(ctx, nil)
	cluster, _, err := command.Decode[client.ClusterState](res, err)
	if err != nil {
		return err
	}
	if cluster.Id != v.marker.Cluster {
		return errors.New("the login is for another grid")
	}

	sum := sha256.Sum256(res.TLS.PeerCertificates[0].Raw)
	v.grid, v.console = g, strings.ReplaceAll(fmt.Sprintf("% X", sum), " ", ":")

	return nil
}

// logInWithPassword stores the session as root's login, unless root is logged in to another grid.
func (v *server) logInWithPassword() error {
	ctx := v.cmd.Context()
	env := map[string]string{"BCM_ADDR": v.localAddress(), "BCM_CACERT": v.caFile()}
	app := command.New()
	app.Env = func(name string) string { return env[name] }

	keepsOtherLogin := app.HasOtherSession(v.caFile())
	if keepsOtherLogin {
		v.note("root stays logged in to another grid; for this one, run: %s login --addr https://%s --cacert %s",
			bcm(), v.localAddress(), v.caFile())
		app.ConfigDir = func() (string, error) { return "", errors.ErrUnsupported }
	}

	g, err := app.Grid()
	if err != nil {
		return err
	}

	login := client.Login{Name: datadir.FirstAdmin, Password: v.secrets.Password.Text}
	in, _, err := command.Decode[client.LoggedIn](g.API.Login(ctx, nil, login))
	if err != nil {
		return err
	}

	if !keepsOtherLogin {
		if err := app.StoreSession(ctx, g, in); err != nil {
			v.note("warning: root is not logged in: %v", err)
		}
	}

	env["BCM_TOKEN"] = in.Token
	return v.connect(app)
}

// createToken returns a join token for one agent.
func (v *server) createToken(roles []string) (string, error) {
	in := client.JoinTokenInput{Name: new("bcm setup"), Roles: roles, Ttl: new("10m")}
	made, _, err := command.Decode[client.MadeJoinToken](v.grid.API.CreateJoinToken(v.cmd.Context(), nil, in))

	return made.Token, err
}

func (v *server) stateCopies() (client.StateCopies, error) {
	copies, _, err := command.Decode[client.StateCopies](v.grid.API.GetStateCopies(v.cmd.Context(), nil))
	return copies, err
}

// copyState has the leader copy the present state, and waits until a storage has that copy. Other storages may be away.
func (v *server) copyState(storage string) error {
	const pause = 3 * time.Second // between requests, while the storage starts

	present, _, err := command.Decode[client.ClusterState](v.grid.API.GetCluster(v.cmd.Context(), nil))
	if err != nil {
		return err
	}

	var asked time.Time
	var failure *string
	err = v.await(gridTimeout, "the grid's keys are on "+storage, func() (bool, error) {
		copies, err := v.stateCopies()
		if err != nil || copies.CopyWanted {
			return false, err
		}

		newest := format.Value(copies.Newest)
		isNew := newest.Index >= present.AppliedIndex // a copy that was under way may lack the last nodes
		failure = copies.CopyError
		if isNew && (failure == nil || slices.Contains(newest.Storages, storage)) {
			return true, nil
		}

		if time.Since(asked) > pause {
			asked = time.Now()
			copyNow := client.StateCopiesChange{Copy: new(true)}
			_, err = command.Read(v.grid.API.ChangeStateCopies(v.cmd.Context(), nil, copyNow))
		}

		return false, err
	})
	if err != nil && failure != nil {
		return fmt.Errorf("%w; the last attempt has failed: %s", err, *failure)
	}

	return err
}
