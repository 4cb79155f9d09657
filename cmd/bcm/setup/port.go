package setup

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/host"
	"bcm/fsm"
)

// A storage whose usual port is taken gets the first free one of these.
const (
	firstSparePort = 7456
	lastSparePort  = 7555
)

// tryPort opens a port and closes it again.
func tryPort(ctx context.Context, network, address string) error {
	var c net.ListenConfig
	if network == "udp" {
		conn, err := c.ListenPacket(ctx, network, address)
		if err != nil {
			return err
		}
		return conn.Close()
	}

	l, err := c.Listen(ctx, network, address)
	if err != nil {
		return err
	}

	return l.Close()
}

// checkManagerPorts returns an error if a port of a new manager is taken.
func checkManagerPorts(ctx context.Context, manager *host.Service) error {
	listen := manager.Config.Listen
	for _, p := range []struct{ key, network, address string }{
		{"api", "tcp", listen.API},
		{"member", "tcp", listen.Member},
		{"gossip", "tcp", listen.Gossip},
		{"gossip", "udp", listen.Gossip},
	} {
		if err := tryPort(ctx, p.network, p.address); err != nil {
			return usage.Errorf("a manager needs the port %s: %v. Stop the program that has it (ss -tulpn shows it), "+
				`or choose another port with this line in %s: listen: {%s: ":PORT"}`,
				portOf(p.address), err, manager.ConfigFile, p.key)
		}
	}

	return nil
}

// freeStorageAddress returns the address for a new storage to listen on. Other storages keep theirs, also while they
// are stopped.
func freeStorageAddress(ctx context.Context, usual string, others []*host.Service) (string, error) {
	isFree := func(address string) bool {
		isReserved := slices.ContainsFunc(others, func(other *host.Service) bool {
			isStorage := slices.Contains(other.Roles(), fsm.RoleStorage)
			return isStorage && portOf(other.Config.Listen.Storage) == portOf(address)
		})

		return !isReserved && tryPort(ctx, "tcp", address) == nil
	}
	if usual != config.Default().Listen.Storage || isFree(usual) { // a port that somebody has chosen stays
		return usual, nil
	}

	for port := firstSparePort; port <= lastSparePort; port++ {
		if address := ":" + strconv.Itoa(port); isFree(address) {
			return address, nil
		}
	}

	return "", errors.New("a storage needs the port 7446, or one from 7456 to 7555, but all are taken")
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address) // the start of the node reports an invalid one
	return port
}
