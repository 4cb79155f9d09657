package daemon

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/config"
	"bcm/pki"
	"bcm/pki/pkitest"
)

func TestLoadingManagerSaysSo(t *testing.T) {
	ca, err := pki.NewCA(pki.NewID(), time.Now())
	bcmtest.Check(t, err)

	holder := pkitest.Holder(t, ca, time.Now(), pki.Manager, "m1")
	m := &manager{log: hclog.NewNullLogger(), identity: &agent.Identity{Holder: holder}}
	m.cfg.DataDir, m.cfg.Listen = t.TempDir(), config.Addresses{API: loopback, Member: loopback, Gossip: loopback}
	m.ports, err = openManagerPorts(t.Context(), m.cfg)
	bcmtest.Check(t, err)
	defer m.ports.Close()

	m.endpoints = m.ports.Endpoints
	loading, loaded := context.WithTimeout(t.Context(), time.Minute)
	defer loaded()

	go m.serveLoading(loading)

	for path, want := range map[string]string{"/livez": "200 OK ok", "/readyz": "503", "/v1/nodes": "still loading"} {
		req, err := http.NewRequestWithContext(loading, http.MethodGet, "https://"+m.ports.API.Addr().String()+path,
			nil)
		bcmtest.Check(t, err)

		resp, err := agent.NewPeers(holder).Client("m1").Do(req)
		bcmtest.Check(t, err)

		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if got := resp.Status + " " + string(body); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
