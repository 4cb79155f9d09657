package kopia

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/pki"
)

func TestCredentialsAreBackedUpAndWithheld(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	managers, key := pki.NewManagerSecret(), pki.NewSecret()
	agents := managers.ForAgents("agent").String()

	secret := map[string]string{
		"root/.env":                   "DB=1\nAGENT_SECRET=" + agents,
		"root/inventory.yml":          "secret: " + agents,
		"root/notes.txt":              pki.NewBearer(pki.BearerSession),
		"root/secrets/admin-password": managers.AdminPassword(),
		"var/log/large":               strings.Repeat("a line of a log\n", 1<<19) + pki.NewBearer(pki.BearerAPI),
	}
	ordinary := map[string]string{
		"app/agent.secret":   "of another program",
		"app/admin-password": "of another program",
		"app/key.pem":        "of another program",
		"app/secrets.json":   `{"cluster_key": "of another program"}`,
	}

	writeFiles(t, dir, secret)
	writeFiles(t, dir, ordinary)
	noError(t, datadir.Secrets{ClusterKey: key[:], GossipKeys: [][]byte{key[:]}}.Save(dir+"/root"),
		os.Link(dir+"/root/.env", dir+"/root/linked"))
	secret["root/secrets.json"], secret["root/linked"] = "", ""

	snap := w.backup(dir)
	wantEqual(t, "files", snap.Files, int64(len(secret)+len(ordinary)))

	for _, withholds := range []bool{true, false} {
		to := t.TempDir()
		target := backup.Target{Dir: to, WithholdCredentials: withholds}
		stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", target, nil)
		noError(t, err)

		for file, content := range ordinary {
			wantContent(t, to+"/"+file, content)
		}
		for file := range secret {
			_, err := os.Stat(to + "/" + file)
			wantEqual(t, file+" is missing", err != nil, withholds)
		}

		leftovers, _ := filepath.Glob(to + "/*/*/.bcm-restore-*")
		wantEqual(t, "temporary files", len(leftovers), 0)
		wantEqual(t, "it names each", len(stats.Problems) == len(secret), withholds)
	}
}

func TestDataDirectoryAsSourceLacksKey(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, nodeFiles)
	writeFiles(t, dir, map[string]string{"identity/key.pem": "key"})
	wantEqual(t, "files", w.backup(dir).Files, int64(len(nodeFiles)))

	only := fsm.Source{Paths: []string{dir + "/identity/key.pem"}}
	_, err := w.engine.Backup(t.Context(), w.repo, only, backup.BackupOptions{}, nil)
	want(t, "the key as a source", err, backup.ErrSource)
}

func TestPlainFoldersAreNoSnapshots(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	files := map[string]string{}
	for _, name := range []string{".snapshot", "#snapshot", "~snapshot", "timeshift/snapshots", ".zfs/snapshot"} {
		files[name+"/f"] = "mine"
	}

	writeFiles(t, dir, files)
	source := fsm.Source{Paths: []string{dir}, ExcludeSnapshots: true}
	snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
	noError(t, err)
	wantEqual(t, "files", snap.Files, int64(len(files)))
}
