package sesam

import (
	"context"

	"bcm/fsm"
)

// CheckLogin logs in to a server, and out again. It returns [ErrUnreachable], [ErrFingerprint],
// [ErrLogin] or another error if the server can't be used like this.
func CheckLogin(ctx context.Context, to fsm.ServerAccess) error {
	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()

	c := newClient(to, nil)
	defer c.close(ctx)

	_, err := c.login(ctx)
	return err
}
