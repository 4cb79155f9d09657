package recovery

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"bcm/cluster"
	"bcm/cluster/rpc"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
)

// rootLoginTimeout is longer than an election.
const rootLoginTimeout = 15 * time.Second

// RootLogin logs in at the manager in a data directory, by default the package's directory. It returns
// [command.ErrNoLocalManager] if none runs there, or if the user can't read its key.
func RootLogin(dir string) (command.LocalLogin, error) {
	dir = cmp.Or(dir, config.Default().DataDir)
	identity, address, errManager := localManager(dir)
	ports, errPorts := service.LoadEndpoints(dir)
	ca, errCA := os.ReadFile(filepath.Join(dir, datadir.IdentityDir, "ca.pem"))
	if errors.Join(errManager, errPorts, errCA) != nil {
		return command.LocalLogin{}, command.ErrNoLocalManager
	}

	ctx, cancel := context.WithTimeout(context.Background(), rootLoginTimeout)
	defer cancel()

	login, err := cluster.RequestRootLogin(ctx, identity, address)
	if _, isUnanswered := errors.AsType[*rpc.LeaderError](err); isUnanswered {
		err = command.ErrNoLocalManager // the request then reports that it is down
	}

	return command.LocalLogin{Address: service.OnThisHost(ports.API.Listen), CA: ca, Token: login.Token}, err
}
