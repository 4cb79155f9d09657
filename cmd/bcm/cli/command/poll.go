package command

import (
	"context"
	"fmt"
	"io"
	"time"

	"bcm/internal/backoff"
)

// maxOutage bounds how long a waiting command continues while no manager answers. It is much
// longer than an election.
const maxOutage = 2 * time.Minute

// Poll calls check at intervals until it reports done. It tolerates temporary errors for a
// while, because managers may fail over in the meantime.
func (a *App) Poll(ctx context.Context, errs io.Writer, check func() (done bool, err error)) error {
	return a.pollEvery(ctx, a.PollInterval, errs, check)
}

func (a *App) pollEvery(ctx context.Context, interval time.Duration, errs io.Writer, check func() (bool, error)) error {
	var outageStart time.Time
	for {
		began, pause := time.Now(), interval
		done, err := check()
		if err != nil {
			pause = a.PollInterval
		}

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

		if backoff.Sleep(ctx, pause-time.Since(began)) != nil {
			return ctx.Err()
		}
	}
}
