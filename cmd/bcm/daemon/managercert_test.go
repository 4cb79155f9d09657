package daemon

import (
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
)

// A manager whose certificate is valid starts even if it can't make one with its new names.
func TestValidCertificateIsEnough(t *testing.T) {
	t.Parallel()

	home := t.TempDir()
	bcmtest.SaveCluster(t, home)
	dir := filepath.Join(home, "manager-1")
	id, err := datadir.Identity(dir)
	bcmtest.Check(t, err)

	m := &manager{
		cfg:       config.Config{DataDir: dir},
		identity:  id,
		log:       hclog.NewNullLogger(),
		endpoints: service.Endpoints{API: service.Endpoint{Advertise: "moved.example.org:7443"}},
		secrets: datadir.Secrets{
			Authority: datadir.Authority{CACertificate: id.Holder.Bundle(), CAKey: []byte("of another cluster")},
		},
	}
	if err := m.refreshCertificate(t.Context()); err != nil {
		t.Error(err)
	}
}
