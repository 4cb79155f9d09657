package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

func TestFirstStartOfManager(t *testing.T) {
	token := pki.NewManagerSecret()
	secret, damaged := token.String(), token
	damaged.ID = pki.NewID()

	for _, c := range []struct{ flags, file, variable, want string }{
		{"--founders a,b,c", secret, "", ""},
		{"--founders a,::1,https://c:8443/", "\ufeff# ours\r\n " + secret + " \r\n\r\n", "", ""},
		{"--founders a", "", secret + "\n", ""},
		{"--join " + pki.NewToken(true, token.Pin).String(), secret, "a, b", ""},
		{"--founders a,b,c --bootstrap-expect 3 --seed a", secret, "", ""},
		{"--founders a,b,c --bootstrap-expect 5", secret, "", "differs"},
		{"--join-file missing --join a," + pki.NewToken(true, token.Pin).String(), "", "", ""},
		{"--join-file missing --join a", "", "", "join_file"},
		{"--founders a,b,c", "", "", "secret is missing"},
		{"--founders localhost", secret, "", "of its own"},
		{"--founders 127.0.1.1", secret, "", "of its own"},
		{"--founders a,b", secret, "", "not 2"},
		{"--founders a,b,a:7443", secret, "", "twice"},
		{"--founders a:7445", secret, "", "that of the API"},
		{"--founders a/b", secret, "", "not an address"},
		{"--founders a", "\n", "", "has no secret"},
		{"--founders a", secret[:100], "", "copied whole"},
		{"--founders a", damaged.String(), "", "don't fit"},
		{"--founders a", token.ForAgents("agent").String(), "", "other kind"},
		{"--founders a --join-file " + secret, "", "", "not the name of a file"},
		{"--bootstrap-expect 3 --join a", secret, "", "founders: name the managers"},
		{"--bootstrap-expect 3 --seed a,b,c", "", "", "a cluster of its own"},
		{"--bootstrap-expect 3", "", "", ""},
	} {
		dir := t.TempDir()
		flags := append(strings.Fields(c.flags), "--data-dir", dir, "--name", "a")
		if c.file != "" {
			flags = append(flags, "--join-file", bcmtest.WriteFile(t, filepath.Join(dir, "secret"), c.file))
		}
		t.Setenv("BCM_JOIN", c.variable)

		cmd := &cobra.Command{}
		AddFlags(cmd.Flags(), true)
		bcmtest.Check(t, cmd.ParseFlags(flags))

		var out strings.Builder
		cmd.SetOut(&out)
		loaded, err := Load(cmd, true)
		if err == nil {
			err = loaded.Check(cmd, true, false)
		}

		got := fmt.Sprint(err, out.String())
		if (err == nil) != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, token.Secret) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestMemberStartsWithOutdatedFile(t *testing.T) {
	dir := t.TempDir()
	bcmtest.SaveCluster(t, dir)

	c := Default()
	c.DataDir, c.JoinFile = filepath.Join(dir, "manager-1"), filepath.Join(dir, "deleted")
	c.BootstrapExpect, c.Seeds = 3, []string{"manager-2"}
	bcmtest.Check(t, errors.Join(c.completeJoin(true), c.CheckStart(true)))
}

func TestRecoveryNeedsNoJoinFile(t *testing.T) {
	dir, cmd := t.TempDir(), &cobra.Command{}
	cmd.Flags().String("config", bcmtest.WriteFile(t, dir+"/bcm.yaml", "join_file: missing\ndata_dir: "+dir), "")

	_, err := Load(cmd, true)
	bcmtest.Check(t, err)
}
