package command

import (
	"context"
	"fmt"
	"io"
	"time"
)

// maxOutage bounds how long a waiting command continues while no manager answers. It is much
// longer than an election.
const maxOutage = 2 * time.Minute

// Poll calls check at intervals until it reports done. It tolerates temporary errors for a
// while, because managers may fail over in the meantime.
func (a *App) Poll(ctx context.Context, errs io.Writer, check func() (done bool, err error)) error {
	tick := time.NewTicker(a.PollInterval)
	defer tick.Stop()
	var outageStart time.Time
	for {
		done, err := check()
		switch {
		case err == nil && done:
			return nil
		case err == nil:
			outageStart = time.Time{}
		case ctx.Err() != nil:
			return ctx.Err()
		case !IsTemporary(err):
			return err
		case outageStart.IsZero():
			outageStart = a.Now()
			fmt.Fprintln(errs, "no manager is responding; retrying")
		case a.Now().Sub(outageStart) > maxOutage:
			return err
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
