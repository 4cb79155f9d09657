package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"bcm/api/agentclient"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/internal/textfile"
	"bcm/pki"
)

// SplitList returns the words of a list with commas or white space, without comments and quotes.
func SplitList(text string) (words []string) {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",\"'\ufeff", r) }
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words = append(words, strings.FieldsFunc(line, isSeparator)...)
	}

	return words
}

func isToken(word string) bool { return strings.HasPrefix(strings.TrimSpace(word), pki.TokenPrefix) }

// ReadJoinFile returns the token and the addresses in a file.
func ReadJoinFile(path string) ([]string, error) {
	if isToken(path) {
		return nil, errors.New("this is a secret, and not the name of a file; put it into join or BCM_JOIN")
	}

	data, err := textfile.Read(path, maxConfigBytes)
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w; for the service, let the group bcm read the file", err)
	}
	if err != nil {
		return nil, err
	}

	words := SplitList(string(data))
	if !slices.ContainsFunc(words, isToken) { // the words may be a password, which must not be looked up as a host
		return nil, fmt.Errorf("%s has no secret or join token; those begin with %s", path, pki.TokenPrefix)
	}
	if _, _, err := agentclient.SplitJoin(words); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	return words, nil
}

// completeJoin adds join_file and BCM_JOIN to Join. Only the first token counts, so that a flag can override a file.
func (c *Config) completeJoin(mayJoin bool) error {
	var inFile []string
	if c.JoinFile != "" {
		var err error
		inFile, err = ReadJoinFile(c.JoinFile)

		// Backups lack the file, so a restored machine must be able to join with a token instead.
		replaced := errors.Is(err, fs.ErrNotExist) && slices.ContainsFunc(c.Join, isToken)
		if err != nil && mayJoin && !replaced && !c.hasJoined() { // a member must start without the file
			return fmt.Errorf("join_file: %w", err)
		}
	}

	for _, words := range [][]string{inFile, SplitList(os.Getenv("BCM_JOIN"))} {
		if slices.ContainsFunc(c.Join, isToken) {
			words = slices.DeleteFunc(words, isToken)
		}
		c.Join = append(c.Join, words...)
	}

	return nil
}

func (c *Config) hasJoined() bool {
	id, err := datadir.Identity(c.DataDir)
	return err == nil && id != nil && id.Cluster() != ""
}

// withPort adds a port to the addresses that have none.
func withPort(addresses []string, port string) (all []string) {
	for _, address := range addresses {
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(trimBrackets(address), port)
		}
		all = append(all, address)
	}

	return all
}

// portOf returns the port of an address to listen on, or the usual one if any will do.
func portOf(listen, usual string) string {
	_, port, _ := net.SplitHostPort(listen)
	return cmp.Or(strings.TrimLeft(port, "0"), usual)
}

func hostsOf(addresses []string) (hosts []string) {
	for _, address := range addresses {
		host, _, _ := net.SplitHostPort(address)
		hosts = append(hosts, host)
	}

	return hosts
}

// FounderAddresses returns the addresses of the founders' APIs. With equal files, they have this manager's port.
func (c Config) FounderAddresses() []string {
	var founders []string
	for _, f := range c.Founders {
		founders = append(founders, strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(f), "https://"), "/"))
	}

	return withPort(founders, portOf(c.Listen.API, apiPort))
}

// FounderSeeds returns the addresses from which a manager without a cluster starts to gossip.
func (c Config) FounderSeeds() []string {
	port := portOf(c.Listen.Gossip, "")
	if port == "" {
		return c.Gossip.Seeds
	}

	return append(withPort(hostsOf(c.FounderAddresses()), port), c.Gossip.Seeds...)
}

// SeedAPIs returns the addresses of the APIs on the hosts of all seeds.
func (c Config) SeedAPIs() []string {
	return withPort(hostsOf(append(c.SeedAddresses(), c.Gossip.Seeds...)), portOf(c.Listen.API, apiPort))
}

// isLocalAddress reports whether an address means another machine on each host.
func isLocalAddress(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return strings.HasPrefix(strings.ToLower(host)+".", "localhost.") || net.ParseIP(host).IsLoopback()
}

// checkFounders checks the settings of a new manager that names founders.
func (c Config) checkFounders(token *pki.Token) error {
	founders := c.FounderAddresses()
	for i, address := range founders {
		host, port, _ := net.SplitHostPort(address)
		number, err := strconv.ParseUint(port, 10, 16)

		switch {
		case isToken(host):
			return usage.Errorf("founders: a secret belongs in join or join_file")
		case !pki.IsHost(strings.TrimSuffix(host, ".")) || err != nil || number == 0:
			return usage.Errorf("founders: %q is not an address such as manager-1 or manager-1:7443", c.Founders[i])
		case port == portOf(c.Listen.Member, "") || port == portOf(c.Listen.Gossip, ""):
			return usage.Errorf("founders: %s has the port for members or gossip; give that of the API", address)
		case slices.Contains(founders[:i], address):
			return usage.Errorf("founders: %s is listed twice", address)
		}
	}

	switch {
	case len(founders)%2 == 0 || len(founders) > 9:
		return usage.Errorf("founders: name 1, 3, 5, 7 or 9 managers, not %d; further ones join with the same file",
			len(founders))
	case c.BootstrapExpect != 0 && c.BootstrapExpect != len(founders):
		return usage.Errorf("bootstrap_expect differs from the number of founders; remove it")
	case len(founders) == 1 && isLocalAddress(founders[0]) && !isLocalAddress(c.Listen.API):
		return usage.Errorf("founders: with %s, each host would found a cluster of its own; "+
			"give the name by which other hosts know the founder", c.Founders[0])
	case token == nil:
		return usage.Errorf("founders: the managers' secret is missing; make it with bcm secrets create DIR, " +
			"and give it in join, join_file or BCM_JOIN")
	}

	// One founder uses these for all, but a mistake should show on its own host.
	_, _, err := InitialAdminPassword(c.AdminPasswordFile)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil // it may have been deleted after the founding
	}
	if err := cmp.Or(err, fsm.CheckName(c.Name), fsm.CheckUnambiguous(c.Name), fsm.CheckLabels(c.Labels)); err != nil {
		return usage.Errorf("%v", err)
	}

	return checkDiskSpace(c.DataDir, c.Raft.Reserve)
}
