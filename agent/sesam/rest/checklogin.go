package rest

import (
	"context"

	"bcm/fsm"
)

// CheckLogin logs in to a server, and out again. It returns [ErrUnreachable], [ErrFingerprint],
// [ErrLogin] or another error if the server can't be used with these settings.
func CheckLogin(ctx context.Context, to fsm.ServerAccess) error {
	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()

	c := NewClient(to, nil)
	defer c.Close(ctx)

	_, err := c.Login(ctx)
	return err
}
