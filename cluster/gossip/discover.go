package gossip

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"

	"bcm/pki"
)

const discoverEvery = time.Second

// Discover finds managers by gossip for a caller that is no member. It joins the ring of the
// cluster briefly and returns the addresses of the managers' HTTPS APIs. It retries until it has
// found at least one or ctx ends. The result is only a hint, since everybody with the key can
// publish addresses: verify the manager by its certificate or by the pin of a token.
func Discover(ctx context.Context, clusterID string, key []byte, seeds []string, log hclog.Logger) ([]string, error) {
	return discover(ctx, clusterID, key, seeds, func(m Metadata) string { return m.API }, log)
}

// DiscoverMembers is like [Discover], but returns the addresses of the members' ports.
func DiscoverMembers(
	ctx context.Context,
	clusterID string,
	key []byte,
	seeds []string,
	log hclog.Logger,
) ([]string, error) {
	return discover(ctx, clusterID, key, seeds, func(m Metadata) string { return m.Member }, log)
}

func discover(
	ctx context.Context,
	clusterID string,
	key []byte,
	seeds []string,
	address func(Metadata) string,
	log hclog.Logger,
) ([]string, error) {
	if len(key) != 32 {
		return nil, fmt.Errorf("gossip: the key has %d bytes instead of 32", len(key))
	}
	if len(seeds) == 0 {
		return nil, errors.New("gossip: at least one address of a manager is needed")
	}

	c := memberlist.DefaultLANConfig()
	c.Name = "seeker-" + pki.NewID() // members keep unknown ids out of their ring
	c.Label, c.SecretKey = clusterID, key
	c.BindPort = 0
	c.AdvertiseAddr = "127.0.0.1" // nobody calls back, and memberlist fails on hosts without a private address
	c.EnableCompression = false
	c.TCPTimeout = 3 * time.Second
	c.Logger = log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})
	c.LogOutput = nil
	metas := newMetadataStore(func() {})
	c.Events = metas

	ring, err := memberlist.Create(c)
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}

	found, err := joinUntilFound(ctx, ring, metas, address, seeds, log)
	return found, errors.Join(err, ring.Shutdown())
}

func joinUntilFound(
	ctx context.Context,
	ring *memberlist.Memberlist,
	metas *metadataStore,
	address func(Metadata) string,
	seeds []string,
	log hclog.Logger,
) ([]string, error) {
	tick := time.NewTicker(discoverEvery)
	defer tick.Stop()
	for {
		err := joinSeeds(ctx, ring, seeds)
		if found := managersIn(metas, address); len(found) > 0 {
			return found, nil
		}

		log.Warn("no manager found by gossip yet; trying again", "seeds", seeds, "error", err,
			"remedy", "check the addresses and the key, which changes when a node is removed; "+
				"save the present one with: bcm operator gossip keys")
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, errors.Join(
				errors.New("gossip: no manager was found; check the addresses, the key and the cluster's id"),
				err,
				ctx.Err(),
			)
		}
	}
}

// managersIn returns one address of each manager that publishes one.
func managersIn(metas *metadataStore, address func(Metadata) string) []string {
	var found []string
	for _, m := range metas.list() {
		a := address(m)
		if m.Manager && a != "" {
			found = append(found, a)
		}
	}

	return found
}
