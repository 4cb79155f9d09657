package config

import (
	"strings"
	"testing"
)

func TestBadDataPort(t *testing.T) {
	reload := []string{"true"}
	for want, data := range map[string]SesamDataPort{
		"needs cert_file": {CA: "/ca"},
		"and reload":      {Cert: "/crt", Key: "/key"},
		"absolute":        {Cert: "/crt", Key: "key", Reload: reload},
		"/./crt is used twice": {
			Cert:   "/crt",
			Key:    "/key",
			CA:     "/./crt",
			Reload: reload,
		},
		"https.key is used twice": {Cert: "/crt", Key: "/ini/ssl/sesam.https.key", Reload: reload},
	} {
		err := Sesam{IniDir: "/ini", Reload: reload, DataPort: data}.validate()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", data, err, want)
		}
	}
}
