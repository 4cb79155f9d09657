package kopia

import (
	"os"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/folders"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/pki"
)

func TestBackupsLackSecretsOfGrid(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	managers, key := pki.NewManagerSecret(), pki.NewSecret()
	agents := managers.ForAgents("agent").String()

	secret := map[string]string{
		"etc/bcm/agent.yaml":          "join: [" + agents + ", manager-1]",
		"etc/bcm/other":               "# old\n" + agents,
		"etc/special.conf":            "join: [" + agents + "]",
		"root/agent.yaml~":            "join: [" + agents + "]",
		"root/renamed":                agents + "\n",
		"root/.env":                   "AGENT_SECRET=" + agents,
		"root/secrets/manager.secret": managers.String() + "\r\n",
		"root/secrets/admin-password": managers.AdminPassword(),
		"root/from-notepad.txt":       "\uFEFF" + managers.String() + "\r\n",
		"root/from-powershell.txt":    "\xff\xfe" + strings.Join(strings.Split(agents+"\r\n", ""), "\x00") + "\x00",
		"root/.bash_history":          "ls\nbcm agent --join " + agents + "\n",
	}
	ordinary := map[string]string{
		"etc/bcm/bcm.yaml":   "join: [" + pki.NewToken(true, managers.Pin).String() + "]",
		"app/agent.secret":   "of another program",
		"app/admin-password": "of another program",
		"app/key.pem":        "of another program",
		"app/secrets.json":   `{"cluster_key": "of another program"}`,
	}

	folders.ExpectSecretIn("/etc/special.conf")
	writeFiles(t, dir, secret)
	writeFiles(t, dir, ordinary)
	noError(t, datadir.Secrets{ClusterKey: key[:], GossipKeys: [][]byte{key[:]}}.Save(dir+"/root"))

	for name, source := range map[string]fsm.Source{
		"folder":   {Paths: []string{dir}},
		"snapshot": {Paths: []string{dir}, As: []string{t.TempDir()}},
		"nested":   {Paths: []string{dir, dir + "/root/renamed"}},
		"file":     {Paths: []string{dir + "/etc/bcm", dir + "/root/renamed", dir + "/app"}},
	} {
		snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
		noError(t, err)

		noted := strings.Contains(strings.Join(snap.Notes, "\n"), "root/renamed: left out")
		if snap.Files != int64(len(ordinary)) || len(snap.Warnings) > 0 || !noted {
			t.Errorf("%s: got %+v, want only the ordinary files, with notes and no warnings", name, snap)
		}

		secret["etc/bcm/"+name] = "# newer than the backup\n" + agents
		writeFiles(t, dir, secret)
		w.restoreTo(snap.ID, "/", exactly)

		for file := range secret {
			_, err := os.Stat(dir + "/" + file)
			noError(t, err)
		}

		delete(secret, "etc/bcm/"+name)
		noError(t, os.Remove(dir+"/etc/bcm/"+name))
	}

	only := fsm.Source{Paths: []string{dir + "/root/renamed"}}
	_, err := w.engine.Backup(t.Context(), w.repo, only, backup.BackupOptions{}, nil)
	want(t, "a source with nothing else", err, backup.ErrSource)
}

func TestDataDirectoryAsSourceLacksKey(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, nodeFiles)
	writeFiles(t, dir, map[string]string{"identity/key.pem": "key"})
	wantEqual(t, "files", w.backup(dir).Files, int64(len(nodeFiles)))
}

func TestBackupsLackStoredSessions(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	session := func(token string) string { return "{\n  \"user\": \"admin\",\n  \"token\": \"" + token + "\"\n}\n" }
	valid := session(pki.NewBearer(pki.BearerSession))

	writeFiles(t, dir, map[string]string{
		"root/.config/bcm/session.json": valid,
		"root/.config/bcm/.session-123": valid, // while it is being stored
		"root/session.json.old":         valid,
		"app/session.json":              session("of another program"),
	})

	snap := w.backup(dir)
	wantEqual(t, "files", snap.Files, 1)
	wantEqual(t, "warnings", len(snap.Warnings), 0)

	_, err := os.Stat(w.restore(snap.ID) + "/app/session.json")
	noError(t, err)
}
