package proxy

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// recheckInterval is how often open transfers are checked. Watching the
// state would not be enough, since sessions also end by time.
const recheckInterval = 250 * time.Millisecond

// closeWhenRevoked closes a connection that was upgraded to another protocol, such as WebSocket,
// as soon as the same request would be refused, or when the manager shuts down. Nothing else
// would end such a connection.
func (q *Request) closeWhenRevoked(resp *http.Response) {
	ctx, body := resp.Request.Context(), resp.Body
	go func() {
		defer body.Close()
		tick := time.NewTicker(recheckInterval)
		defer tick.Stop()
		for q.stillAllowed(ctx) {
			select {
			case <-tick.C:
			case <-q.Closed:
				return
			case <-ctx.Done():
				return
			}
		}
	}()
}

// watchUpgraded lets the transfer see the data of an upgraded connection. Other responses stay unchanged.
func (t *transfer) watchUpgraded(resp *http.Response) {
	if conn, ok := resp.Body.(io.ReadWriteCloser); ok {
		resp.Body = upgradedConn{conn, t}
	}
}

type upgradedConn struct {
	io.ReadWriteCloser
	transfer *transfer
}

func (c upgradedConn) Read(p []byte) (int, error) {
	defer c.transfer.moved()
	return c.ReadWriteCloser.Read(p)
}

func (c upgradedConn) Write(p []byte) (int, error) {
	defer c.transfer.moved()
	return c.ReadWriteCloser.Write(p)
}

// CloseWrite passes the end of the client's data on.
func (c upgradedConn) CloseWrite() error {
	if half, ok := c.ReadWriteCloser.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}

	return errors.ErrUnsupported
}

// stillAllowed reports whether [Request.Check] passes in the newest state.
func (q *Request) stillAllowed(ctx context.Context) bool {
	v, err := q.Cluster.View(ctx, fsm.Local())

	return err == nil && q.Check(v) == nil
}

// Check returns an error if a newer state would not allow the same request under the same account.
func (q *Request) Check(v *fsm.View) error {
	s, ok := v.Servers.Get(q.node.ID)
	switch {
	case !ok:
		return fsm.Errorf(fsm.NotFound, "server %s has been removed", q.node.Ref())
	case s.Disabled:
		return checkEnabled(v, s.ID)
	case q.user == nil && !s.PassThrough:
		return fsm.Errorf(fsm.Denied, "server %s no longer accepts its clients through the cluster", q.node.Ref())
	case q.user == nil:
		return nil
	}

	access, err := q.user.Recheck(v)
	if err != nil {
		return err
	}

	current, err := sesamsync.AccountOf(v.Tables, s, access)
	if err != nil {
		return err
	}
	if current.Group != q.account.Group || current.Account != q.account.Account {
		return fsm.Errorf(fsm.Denied, "your account on server %s has changed; send the request again", q.node.Ref())
	}

	return nil
}
