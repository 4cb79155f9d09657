package service

import (
	"net"
	"path/filepath"
	"slices"
	"strings"

	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/jsonfile"
	"bcm/pki"
)

// Endpoint is a port of this node: the address to listen on, and the one that others
// connect to.
type Endpoint struct {
	Listen    string `json:"listen"`
	Advertise string `json:"advertise"`

	detected bool // the advertised host was detected, not configured
}

// Endpoints has the ports of a node; unused ones are empty. They are saved in its
// directory, because other nodes remember them: a port that was chosen once stays the
// same.
type Endpoints struct {
	API     Endpoint `json:"api"`
	Member  Endpoint `json:"member"`
	Gossip  Endpoint `json:"gossip"`
	Storage Endpoint `json:"storage"`
	Metrics Endpoint `json:"metrics"`
	Sesam   Endpoint `json:"sesam"`
	PID     int      `json:"pid"`
}

// EndpointsFile is the file with the ports of a node, below its data directory.
const EndpointsFile = "endpoints.json"

// Save writes the ports to the data directory, for the next start and for other programs.
func (s Endpoints) Save(dir string) error { return fileIn(dir).Write(s) }

// LoadEndpoints reads the ports of the node in dir.
func LoadEndpoints(dir string) (Endpoints, error) { return fileIn(dir).Read() }

func fileIn(dir string) jsonfile.File[Endpoints] {
	return jsonfile.File[Endpoints]{
		Path:   filepath.Join(dir, EndpointsFile),
		Mode:   0o644,
		Format: 1,
	}
}

// resolve returns the endpoint for an open port. It detects the advertised host if none is set.
func resolve(host, port, advertise, advertiseHost string) (Endpoint, error) {
	var err error

	out := Endpoint{Listen: net.JoinHostPort(host, port)}
	toHost, toPort := advertiseHost, port
	if advertise != "" {
		if toHost, toPort, err = net.SplitHostPort(advertise); err != nil {
			return Endpoint{}, usage.Errorf("advertised address %q: %v", advertise, err)
		}
		if toPort == "0" {
			toPort = port
		}
	}

	if toHost == "" {
		if toHost, err = reachableHost(host); err != nil {
			return Endpoint{}, err
		}
		out.detected = toHost != host
	}

	out.Advertise = net.JoinHostPort(toHost, toPort)
	return out, nil
}

// Addresses returns the addresses that other nodes use.
func (s Endpoints) Addresses() fsm.Addresses {
	return fsm.Addresses{
		API:     s.API.Advertise,
		Member:  s.Member.Advertise,
		Gossip:  s.Gossip.Advertise,
		Storage: s.Storage.Advertise,
		Metrics: s.Metrics.Advertise,
		Sesam:   s.Sesam.Advertise,
	}
}

// CertificateHosts returns the names and addresses for the certificate of a manager: those of
// the host, the node's name, and the advertised ones.
func (s Endpoints) CertificateHosts(name string) []string {
	hosts := append(ownHostNames(), "localhost", "127.0.0.1", "::1", name)

	for _, e := range []Endpoint{s.API, s.Member} {
		hosts = append(hosts, AdvertisedHost(e.Advertise))
	}

	for i, host := range hosts {
		hosts[i] = strings.ToLower(strings.TrimSuffix(host, "."))
	}

	hosts = slices.DeleteFunc(hosts, func(host string) bool { return !pki.IsHost(host) })
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// AdvertisedHost returns the host of an address, without the port if there is one.
func AdvertisedHost(addr string) string {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return host
}

// OnThisHost returns an address for a port that listens here. It stays when the host gets another one.
func OnThisHost(listen string) string {
	host, port, _ := net.SplitHostPort(listen) // the manager's start reports an invalid one
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}

	return net.JoinHostPort(host, port)
}
