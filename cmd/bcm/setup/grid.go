package setup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/recovery"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// gridTimeout is how long setup waits for a new grid to do something.
const gridTimeout = 2 * time.Minute

// localAddress returns the address of the manager's API on this host.
func (v *server) localAddress() string { return service.OnThisHost(v.manager.Config.Listen.API) }

// logIn connects to the grid on this machine as root, whatever other grid root is logged in to.
func (v *server) logIn() (err error) {
	if !v.marker.IsFinished {
		if v.secrets, err = secretsFile(v.manager.Config.DataDir).Read(); err != nil {
			return err
		}
	}

	app := command.New()
	app.Env = func(string) string { return "" }
	app.ConfigDir = func() (string, error) { return "", errors.ErrUnsupported }

	var login command.LocalLogin
	app.LocalLogin = func(string) (command.LocalLogin, error) { return login, nil }

	err = v.await(gridTimeout, "the manager leads", func() (bool, error) {
		login, err = recovery.RootLogin(v.manager.Config.DataDir)
		if fsm.CodeOf(err) == fsm.Unavailable {
			return false, nil
		}

		return true, err
	})
	if err != nil {
		return fmt.Errorf("setup can't log in: %w; see: systemctl status bcm-manager", err)
	}

	return v.connect(app)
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
