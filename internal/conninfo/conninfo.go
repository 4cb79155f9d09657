package conninfo

import (
	"errors"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Settings has the values of a connection string by their keywords. Lists of hosts stay one text.
type Settings map[string]string

var errSyntax = errors.New("it is neither a list of keyword=value nor a URL that begins with postgresql://")

var (
	urlParts = regexp.MustCompile(`^postgres(?:ql)?://(?:[^/?]*@)?([^/?]*)[^?]*(?:\?(.*))?$`)
	pair     = regexp.MustCompile(`^\s*(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|((?:\\.|[^\s'\\])(?:\\.|[^\s\\])*|$))`)
	escaped  = regexp.MustCompile(`\\(.)`)
	port     = regexp.MustCompile(`:\d*$`)
)

// Parse reads both forms. Of a URL, it returns the hosts and the parameters.
func Parse(text string) (Settings, error) {
	if parts := urlParts.FindStringSubmatch(text); parts != nil {
		return parseURL(parts[1], parts[2])
	}

	s := Settings{}
	for strings.TrimSpace(text) != "" {
		found := pair.FindStringSubmatch(text)
		if found == nil {
			return nil, errSyntax
		}

		s[found[1]] = escaped.ReplaceAllString(found[2]+found[3], "$1")
		text = text[len(found[0]):]
	}

	return s, nil
}

func parseURL(addresses, query string) (Settings, error) {
	var hosts []string
	for address := range strings.SplitSeq(addresses, ",") {
		hosts = append(hosts, strings.Trim(port.ReplaceAllString(address, ""), "[]"))
	}

	joined, hostErr := url.PathUnescape(strings.Join(hosts, ","))
	parameters, err := url.ParseQuery(query)
	if hostErr != nil || err != nil {
		return nil, errSyntax
	}

	s := Settings{"host": joined}
	for key := range parameters {
		s[key] = parameters.Get(key)
	}

	return s, nil
}

// IsRemote reports whether the settings mean the same servers on each machine. A socket, a loopback address and a
// service file don't.
func (s Settings) IsRemote() bool {
	hosts := s["hostaddr"]
	if hosts == "" {
		hosts = s["host"]
	}

	for host := range strings.SplitSeq(hosts, ",") {
		if isLocal(host) {
			return false
		}
	}

	return s["service"] == ""
}

func isLocal(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsLoopback() || ip.IsUnspecified()
	}

	isSocket := host == "" || strings.ContainsAny(host[:1], "/@")
	return isSocket || strings.Contains(strings.ToLower(host), "localhost")
}

// Unsupported returns a setting of libpq that bcm can't honour, or "". Ignoring it would make a connection less safe.
func (s Settings) Unsupported() string {
	for _, key := range strings.Fields(unsupported) {
		if s[key] != "" {
			return key
		}
	}

	switch mode := s["sslmode"]; {
	case s["gssencmode"] == "require":
		return "gssencmode=require"
	case mode != "" && !slices.Contains(strings.Fields(sslModes), mode):
		return "this sslmode"
	}

	return ""
}

const sslModes = "disable allow prefer require verify-ca verify-full"

const unsupported = `sslcrl sslcrldir requirepeer requiressl replication scram_client_key scram_server_key
	oauth_issuer oauth_client_id oauth_client_secret oauth_scope`
