package recovery

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
)

// A lost manager is rebuilt with its ID, but with another certificate.
func TestRebuildAManager(t *testing.T) {
	t.Parallel() // mostly waits

	home := t.TempDir()
	snapshot := bcmtest.SaveCluster(t, home)
	data, err := os.ReadFile(snapshot)
	bcmtest.Check(t, err)
	s, err := datadir.LoadSecrets(filepath.Join(home, "manager-1"))
	bcmtest.Check(t, err)
	dir := filepath.Join(home, "new")
	_, err = datadir.OpenIdentity(dir, "waiting-founder")
	bcmtest.Check(t, err)

	out, err := rebuildSource{Snapshot: bytes.NewReader(data), Secrets: s}.rebuild(dir, hclog.NewNullLogger())
	bcmtest.Check(t, err)
	metadata, err := raftstore.Load(dir)
	bcmtest.Check(t, err)
	id, err := datadir.Identity(dir)
	bcmtest.Check(t, err)
	old, err := datadir.Identity(filepath.Join(home, "manager-1"))
	bcmtest.Check(t, err)

	if metadata.ID != old.ID() || id.ID() != old.ID() || metadata.Generation == 0 || id.Name() != "manager-1" {
		t.Errorf("%+v, with the identity of %s %s, want that of %s", metadata, id.Name(), id.ID(), old.ID())
	}
	if err := out.State.CheckNodeCertificate(old.ID(), serialOf(t, old)); err == nil {
		t.Error("the certificate of the lost manager is still valid")
	}
	if err := out.State.CheckNodeCertificate(id.ID(), serialOf(t, id)); err != nil {
		t.Error(err)
	}
	if _, err := datadir.LoadSecrets(dir); err != nil {
		t.Error(err)
	}

	before := bcmtest.Contents(t, dir)
	if _, err := (rebuildSource{Snapshot: bytes.NewReader(data), Secrets: s}).rebuild(dir,
		hclog.NewNullLogger()); err == nil {
		t.Error("a manager was overwritten")
	}
	if bcmtest.Contents(t, dir) != before {
		t.Error("a directory that is in use was changed")
	}
}

func serialOf(t *testing.T, id *agent.Identity) string {
	t.Helper()
	return id.Holder.Certificate().SerialNumber.Text(16)
}
