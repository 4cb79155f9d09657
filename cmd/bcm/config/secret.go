package config

import (
	"context"
	"errors"
	"slices"
	"time"

	"bcm/api/agentclient"
	"bcm/internal/dial"
	"bcm/pki"
)

// Secret returns the configured secret, or the zero value if there is none or only a join token.
func (c Config) Secret() pki.Token {
	token, _, err := agentclient.SplitJoin(c.Join)
	if err != nil || token == nil || !token.Lasting {
		return pki.Token{}
	}

	return *token
}

// secretNotes warns if the configured managers don't know the configured secret. It doesn't send the secret.
func (c Config) secretNotes(ctx context.Context) (notes []string) {
	const timeout = 3 * time.Second

	secret := c.Secret()
	if !secret.Lasting || !c.hasJoined() { // a new node finds out when it joins
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	_, addresses, _ := agentclient.SplitJoin(c.Join) // Secret has checked it
	addresses = slices.Concat(addresses, c.FounderAddresses())
	answers := make(chan error, len(addresses))
	for _, address := range addresses {
		go func() {
			conn, err := dial.TLS(ctx, address, secret.ClientTLS())
			if err == nil {
				conn.Close()
			}
			answers <- err
		}()
	}

	for range addresses {
		switch err := <-answers; {
		case err == nil:
			return nil
		case errors.Is(err, pki.ErrSecret):
			notes = []string{"the cluster doesn't know the configured secret, so this node can't join with an " +
				"empty directory; make one for this cluster: bcm token create --lasting"}
		}
	}

	return notes
}
