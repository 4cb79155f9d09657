package config

import (
	"strings"
	"testing"
)

func TestACMEConfig(t *testing.T) {
	good := ACME{
		Directory: "https://ca.example.org/directory",
		Domains:   []string{"backup.example.org"},
		Challenge: "tls-alpn-01",
	}

	for what, c := range map[string]struct {
		change   func(*ACME)
		wantText string // "" when it is good
	}{
		"one":                       {func(*ACME) {}, ""},
		"none":                      {func(c *ACME) { *c = ACME{Challenge: "tls-alpn-01"} }, ""},
		"over HTTP":                 {func(c *ACME) { c.Challenge, c.Listen = "http-01", ":80" }, ""},
		"no directory":              {func(c *ACME) { c.Directory = "" }, "https.acme.directory"},
		"no HTTPS":                  {func(c *ACME) { c.Directory = "http://ca.example.org" }, "https.acme.directory"},
		"no domain":                 {func(c *ACME) { c.Domains = nil }, "https.acme.domains"},
		"a wildcard":                {func(c *ACME) { c.Domains = []string{"*.example.org"} }, `"*.example.org"`},
		"an address":                {func(c *ACME) { c.Domains = []string{"192.0.2.1"} }, `"192.0.2.1"`},
		"upper case":                {func(c *ACME) { c.Domains = []string{"Backup.example.org"} }, "lower case"},
		"an odd challenge":          {func(c *ACME) { c.Challenge = "dns-01" }, "https.acme.challenge"},
		"no port for HTTP":          {func(c *ACME) { c.Challenge = "http-01" }, "https.acme.listen"},
		"a port that is of no use":  {func(c *ACME) { c.Listen = ":80" }, "https.acme.listen"},
		"domains without directory": {func(c *ACME) { *c = ACME{Domains: c.Domains} }, "https.acme.directory"},
	} {
		cfg := good
		c.change(&cfg)
		err := cfg.validate()
		if (err == nil) != (c.wantText == "") || err != nil && !strings.Contains(err.Error(), c.wantText) {
			t.Errorf("%s: %v", what, err)
		}
	}
}
