package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/internal/backoff"
	"bcm/pki"
)

const (
	secondProcessCallsEvery = 5 * time.Second // keeps the alert raised
	secondProcessLogsEvery  = 10 * time.Minute
)

// runSoleManager runs the manager unless it runs elsewhere too. A second process waits with its ports closed. It
// never takes over by itself, because its state gets older by the day.
func runSoleManager(ctx context.Context, c config.Config, log hclog.Logger) error {
	if err := c.CheckStart(true); err != nil {
		return err
	}

	lock, err := agent.LockDir(c.DataDir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	if err = checkSoleProcess(ctx, c.DataDir); err == nil {
		err = runManager(ctx, c, log)
	}

	refused, ok := errors.AsType[*transport.SecondProcessError](err)
	if !ok {
		return err
	}

	service.Ready(log) // otherwise systemd would start it again and again

	for logged := (time.Time{}); ctx.Err() == nil; _ = backoff.Sleep(ctx, secondProcessCallsEvery) {
		if time.Since(logged) > secondProcessLogsEvery {
			logged = time.Now()
			log.Error("this is a second process of a manager, and is refused. If it is the copy, stop it and empty "+
				"its directory. If it is the original, stop the other process and restart this one",
				"other", refused.First.Location(), "directory", c.DataDir)
		}

		_ = checkSoleProcess(ctx, c.DataDir) // the question is what counts
	}

	return nil
}

// processID is the same before and after the start. A question from before may arrive late, and must not look like
// that of a copy.
var processID = pki.NewID()

// checkSoleProcess asks the other managers, and the last address of this one, for another process.
func checkSoleProcess(ctx context.Context, dir string) error {
	id, err := datadir.Identity(dir)
	if err != nil || id == nil || id.Cluster() == "" {
		return err
	}

	var addresses []string
	if last, err := service.LoadEndpoints(dir); err == nil {
		addresses = append(addresses, last.Member.Advertise)
	}
	for _, other := range id.Managers() {
		addresses = append(addresses, other.Address)
	}

	self := transport.NewProcess(id.Holder, dir)
	self.ID = processID

	return self.CheckSole(ctx, id.Holder, transport.Network{}, addresses)
}
