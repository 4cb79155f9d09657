package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"bcm/internal/conninfo"
	"bcm/internal/dial"
)

// sessionSettings replace those of the server and the role.
var sessionSettings = map[string]string{
	"application_name":     "bcm",
	"client_encoding":      "UTF8",
	"search_path":          "pg_catalog",
	"synchronous_commit":   "local", // the marker must not wait for a standby
	"statement_timeout":    "0",
	"idle_session_timeout": "0",
	"tcp_user_timeout":     fmt.Sprint(maxPause.Milliseconds()),
	"wal_sender_timeout":   "10s", // a shutdown waits that long for a backup that hangs
}

// clientSettings are those of libpq that the driver would send to the server. bcm applies them itself, or has no use
// for them; see also [conninfo.Settings.Unsupported].
var clientSettings = strings.Fields(`hostaddr ssl_min_protocol_version ssl_max_protocol_version
	keepalives keepalives_idle keepalives_interval keepalives_count load_balance_hosts fallback_application_name
	gssencmode gsslib gssdelegation sslcompression sslkeylogfile`)

var tlsVersions = map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}

// configsFor returns a configuration for each server that a connection string names.
func configsFor(connection, password string) (all []*pgconn.Config, _ error) {
	settings, _ := conninfo.Parse(connection) // the driver reports errors
	if key := settings.Unsupported(); key != "" {
		return nil, fmt.Errorf("bcm doesn't support %s; leave it out of the task's --postgres", key)
	}

	common, err := pgconn.ParseConfig(withHosts(connection, settings))
	if err != nil {
		return nil, err
	}

	common.Password, common.Database = cmp.Or(password, common.Password), cmp.Or(common.Database, "postgres")
	common.ConnectTimeout = cmp.Or(common.ConnectTimeout, 15*time.Second)
	common.DialFunc, common.ValidateConnect = dial.Context, checkVersion

	own := maps.Clone(common.RuntimeParams)
	maps.DeleteFunc(common.RuntimeParams, func(key, _ string) bool { return slices.Contains(clientSettings, key) })
	maps.Copy(common.RuntimeParams, sessionSettings)

	first := &pgconn.FallbackConfig{Host: common.Host, Port: common.Port, TLSConfig: common.TLSConfig}
	ips := strings.Split(own["hostaddr"], ",")

	for _, try := range append([]*pgconn.FallbackConfig{first}, common.Fallbacks...) {
		if try.TLSConfig != nil {
			try.TLSConfig.MinVersion = tlsVersions[own["ssl_min_protocol_version"]]
			try.TLSConfig.MaxVersion = tlsVersions[own["ssl_max_protocol_version"]]
		}

		isSame := func(c *pgconn.Config) bool { return c.Host == try.Host && c.Port == try.Port }
		if i := slices.IndexFunc(all, isSame); i >= 0 { // with and without TLS
			all[i].Fallbacks = append(all[i].Fallbacks, try)
			continue
		}

		config, ip := common.Copy(), ips[min(len(all), len(ips)-1)]
		config.Host, config.Port = try.Host, try.Port
		config.TLSConfig, config.Fallbacks = try.TLSConfig, nil
		config.LookupFunc = func(_ context.Context, host string) ([]string, error) {
			return []string{cmp.Or(ip, host)}, nil
		}

		all = append(all, config)
	}

	return all, nil
}

// withHosts lets hostaddr stand for a missing host, as libpq does.
func withHosts(connection string, settings conninfo.Settings) string {
	switch ips := settings["hostaddr"]; {
	case ips == "" || settings["host"] != "":
		return connection
	case strings.HasPrefix(connection, "postgres"):
		return connection + "&host=" + ips
	default:
		return connection + " host=" + ips
	}
}

func addressOf(host string, port uint16) string {
	_, address := pgconn.NetworkAddress(host, port)
	return address
}
