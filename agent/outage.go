package agent

import (
	"context"
	"errors"
	"io"

	"bcm/fsm"
	"bcm/internal/admission"
	"bcm/internal/backoff"
)

// errOldOrders stands for the orders of managers that are older than the previous release.
var errOldOrders = errors.New("the orders are in a format that this program no longer carries out")

// requestOrders returns the node's orders once they differ from a known version. Orders in an old format count as
// no answer: they lack fields that protect data, such as the backups that a prune must keep. The oldest managers
// state no format, which reads as 0.
func (a *Agent) requestOrders(ctx context.Context, knownVersion uint64) (fsm.Orders, error) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()

	orders, err := a.cfg.Cluster.Orders(ctx, a.cfg.Node, knownVersion)
	if err == nil && orders.Formats < fsm.Previous {
		return fsm.Orders{}, errOldOrders
	}

	return orders, err
}

// outage describes the requests for orders that have failed in a row.
type outage struct {
	failures  int
	wasClosed bool // the last one's connection
	cause     string
}

// add counts a failure, and returns its cause if that is new.
func (o *outage) add(err error) (news string) {
	isClosed, cause := errors.Is(err, io.EOF), "no manager answers"
	switch {
	case errors.Is(err, errOldOrders):
		cause = "this node takes no new orders until all managers are upgraded"
	case admission.WaitAfter(err) > 0:
		cause = "the managers are busy"
		o.failures = 0 // they have named the pause
	case isClosed && o.wasClosed: // a manager that dies closes it only once
		cause = "managers close the connection: they are shutting down, " +
			"or this node was removed and needs a new join token"
	}

	if cause != o.cause {
		news = cause
	}

	*o = outage{o.failures + 1, isClosed, cause}
	return news
}

// backOff waits after a failed request, longer with each failure in a row.
func (a *Agent) backOff(ctx context.Context, o *outage, err error) {
	if ctx.Err() != nil {
		return
	}

	switch news, code := o.add(err), fsm.CodeOf(err); {
	case code == fsm.Denied || code == fsm.Unauthorized:
		a.log.Error("the managers refuse this node", "error", err)
	case news != "":
		a.log.Warn(news+"; continuing with the known orders", "error", err)
	default:
		a.log.Debug("no manager answers", "error", err)
	}

	_ = backoff.Sleep(ctx, jitter(backoff.Delay(minRetry, a.cfg.RetryMax, o.failures))) // the caller checks ctx
}
