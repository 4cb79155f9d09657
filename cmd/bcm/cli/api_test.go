package cli_test

import (
	"bytes"
	"context"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api"
	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// singleManager is a cluster of one manager without a network, for the real API. It implements only
// what the commands need.
type singleManager struct {
	backend.Cluster
	mu    sync.Mutex
	state *machine.FSM
	index uint64
	alone *fsm.Error // the error while there is no leader; nil while there is one
}

func (s *singleManager) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	if s.alone != nil {
		return fsm.Result{}, s.alone
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	e, err := machine.NewEntry(ctx, by, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	s.index++
	e.At = table.At(clitest.Clock.Add(time.Duration(s.index) * time.Millisecond))
	outcomes, err := s.state.Replay(s.index, e)
	if err != nil {
		return fsm.Result{}, err
	}

	return outcomes.At(0)
}

func (s *singleManager) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	return s.state.View(ctx, f.Index())
}

func (s *singleManager) Leadership() backend.Leadership {
	if s.alone != nil {
		return backend.Leadership{}
	}
	return backend.Leadership{Leader: "m1", LeaderName: "manager-1", IsLeader: true}
}

func (s *singleManager) Status() backend.Status {
	return backend.Status{
		Leadership: s.Leadership(),
		Term:       3,
		Members: []backend.Member{{
			ID:      "m1",
			Name:    "manager-1",
			Voter:   true,
			Healthy: true,
		}},
	}
}

func (s *singleManager) Gossip(string) fsm.GossipStatus { return "" }

func (s *singleManager) Tunnels(string) []string { return nil }

func (s *singleManager) WrongClocks() map[string]time.Duration { return nil }

func (s *singleManager) GossipKey() []byte { return make([]byte, 32) }

func (s *singleManager) Progress(string) (fsm.Progress, bool) { return fsm.Progress{}, false }

func (s *singleManager) TransferLeadership(context.Context, string) error { return nil }

func (s *singleManager) RemoveMember(context.Context, string) error { return nil }

func (s *singleManager) TryLogin(context.Context, string, string) time.Duration { return 0 }

func (s *singleManager) RecordLogin(context.Context, string, string, bool) {}

func (s *singleManager) RestoreSnapshot(_ context.Context, from io.Reader) error {
	_, err := io.Copy(io.Discard, from)
	return err
}

func (s *singleManager) SaveSnapshot(ctx context.Context) (io.ReadCloser, error) {
	if s.alone != nil {
		return nil, s.alone
	}
	v, err := s.View(ctx, fsm.Local())
	if err != nil {
		return nil, err
	}

	var b bytes.Buffer
	if err := v.WriteSnapshot(&b); err != nil {
		return nil, err
	}

	return io.NopCloser(&b), nil
}

const adminPassword = "a long enough secret"

// newAPIHarness returns a test environment with the real API.
func newAPIHarness(t *testing.T) (*clitest.Harness, *singleManager) {
	t.Helper()
	s := &singleManager{state: machine.New(hclog.NewNullLogger())}
	key := pki.Key{1, 2, 3}
	ca, err := pki.NewCA("grid", clitest.Clock)
	if err != nil {
		t.Fatal(err)
	}

	s.must(t, "system:bootstrap", &command.InitCluster{
		Cluster:       "grid",
		CACertificate: ca.CertPEM(),
		CAKey:         pki.Seal(key, "setting/"+fsm.CAKey, ca.KeyPEM()),
		Admin: command.CreateUser{
			ID:       "u-admin",
			Name:     "admin",
			Groups:   []string{fsm.Superusers},
			Password: pki.HashPassword(adminPassword),
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "manager-1",
			Roles:       []string{fsm.RoleManager, fsm.RoleBackupManager},
			Addresses:   fsm.Addresses{API: "127.0.0.1:7443"},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{
			Meta:     table.Meta{ID: "c1"},
			Node:     "m1",
			NotAfter: table.At(clitest.Clock.Add(pki.ManagerLifetime)),
		},
	})

	server, err := api.New(rest.Config{
		Cluster: s,
		Key:     key,
		Name:    "manager-1",
		Now:     func() time.Time { return clitest.Clock },
	})
	if err != nil {
		t.Fatal(err)
	}

	w := clitest.New(t)
	w.Handler = server.Handler()
	w.Stdin = adminPassword + "\n"
	delete(w.Env, "BCM_TOKEN")

	if got := w.Run("login", "admin", "--password-file", "-"); got.Code != 0 {
		t.Fatalf("%+v", got)
	}

	return w, s
}

func (s *singleManager) must(t *testing.T, by string, cmd fsm.Command) {
	t.Helper()
	if _, err := s.Apply(t.Context(), by, cmd); err != nil {
		t.Fatalf("%s: %v", machine.KindOf(cmd), err)
	}
}

// realVerbs run one after the other; | stands for a space within an argument.
var realVerbs = []struct {
	args     string
	code     int
	wantText string
}{
	{"whoami", 0, "admin"},
	{
		args:     "node list --status joining --role cluster-manager --mode active --site= --sort -name --search man",
		code:     0,
		wantText: "manager-1",
	},
	{"node show manager-1", 0, "joining"},
	{"node mode manager-1 maintenance", 0, "maintenance"},
	{"node mode manager-1 asleep", 2, "maintenance, standalone, managed"},
	{"node drain manager-1 --wait", 0, "is drained"},
	{"node impact manager-1", 0, "No other backup manager for"},
	{"node impact nobody", 1, `no node "nobody"`},
	{"assignment list --client nobody", 2, `no client "nobody"`},
	{"client explain nobody", 2, `no client "nobody"`},
	{"node events manager-1 --from 1h --kind nodes", 2, "unknown flag"},
	{"node events manager-1", 0, "active → maintenance"},
	{"node show nobody", 1, `no node "nobody"`},

	{"node add s1 --roles backup-storage --address https://s1:1 --user x", 2, "join with a token"},
	{"node add s1 --roles sesam-server --user x", 2, "give --address and --user"},
	{
		args:     "node add s1 --roles sesam-server --address https://s1:11401 --user x --password-file -",
		code:     1,
		wantText: "can't connect to SEP sesam servers",
	},
	{
		args: "node add s1 --roles sesam-server --address https://s1:11401 --user x " +
			"--password-file - --fingerprint short",
		code:     2,
		wantText: "64 hexadecimal digits",
	},
	{
		args: "node add s1 --roles sesam-server --address https://s1:11401 --user x " +
			"--password-file - --wait=false --passthrough --site fra1 --label a=b --fingerprint " +
			"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
		code:     0,
		wantText: "belongs to the grid",
	},
	{"node show s1", 0, "Cluster mode"},
	{"node objects s1 --kind user --enabled true", 0, "no objects"},
	{"node objects manager-1", 1, "not a SEP sesam server"},
	{"node mode s1 managed --take-over --drift report", 1, "nobody has looked at it yet"},
	{"node start s1 nightly", 2, "has no task"},
	{"sync status", 0, "standalone"},
	{"sync diff s1", 0, "would be taken if s1 were managed"},
	{"sync diff manager-1", 1, "not a SEP sesam server"},
	{"sync run", 0, ""},
	{"sync run s1", 1, "is standalone"},
	{"node reclaim s1 -y", 0, "has no old copies"},
	{"node remove s1 -y", 0, "removed"},

	{"user create ada --group Operators --email a@b --full-name Ada --password-file - --disabled", 0, "created"},
	{"user create ada --password-file -", 1, "exists already"},
	{"user create eve --group Nobody --password-file -", 2, `no group "Nobody"`},
	{"user list --enabled=false --group Operators --origin cluster", 0, "ada"},
	{"user update ada --full-name Ada|L --group Auditors --group Operators --password-file -", 0, "changed"},
	{"user enable ada", 0, "enabled"},
	{"user disable ada", 0, "disabled"},
	{"user show ada", 0, "Auditors, Operators"},
	{"user remove ada --yes", 0, "removed"},
	{"user remove admin --yes", 1, "last enabled superuser"},

	{"group create Night --right backups:read --rank 10 --description x", 0, "created"},
	{"group create Bad --right fly", 2, `"fly" is not one of`},
	{"group update Night --name Late --rank 20", 0, "changed"},
	{"group list --predefined=false", 0, "Late"},
	{"group show Late", 0, "backups:read"},
	{"group remove Late -y", 0, "removed"},

	{"client add c1 --address h --label a=b --quota 1GiB", 0, "added"},
	{"client add c2 --repository c1", 0, "added"},
	{"client update c1 --name c0 --label=", 0, "changed"},
	{"client list --repository c1", 0, "c0"},
	{"client show c2", 0, "c1"},

	{"schedule add nightly --cron 30|2|*|*|* --zone Europe/Berlin --missed skip", 0, "added"},
	{"schedule add bad --cron never", 2, "cannot be read"},
	{"schedule update nightly --enabled=false --name late", 0, "changed"},
	{"schedule list --enabled=false", 0, "late"},
	{"schedule show late", 0, "Europe/Berlin"},

	{
		args: "task add t1 --client c0 --path /srv --exclude *.tmp --level full --schedule late " +
			"--keep-daily 7 --node manager-1",
		code:     0,
		wantText: "added",
	},
	{"task add t2 --client c0 --command pg_dump --file db.sql", 0, "added"},
	{"task add t3 --client c0 --path relative", 2, "not an absolute path"},
	{"task update t1 --keep-last 3 --schedule= --name t0", 0, "changed"},
	{"task disable t0", 0, "disabled"},
	{"task enable t0", 0, "enabled"},
	{"task list --client c0 --enabled true", 0, "pg_dump > db.sql"},
	{"task show t0", 0, "3 last"},

	{"backup run t0 --level copy", 0, "is queued"},
	{"task run t0", 1, "is queued already"},
	{"backup run --client c0 --path /etc", 0, "is queued"},
	{"backup run nothing", 1, `no task "nothing"`},
	{"backup list --status queued --client c0 --task t0 --from 1d --to 2030-01-01", 0, "t0"},
	{"backup list --status lost", 2, `"lost" is not one of`},
	{"backup list --sort nothing", 2, "no such field"},
	{"backup list --client nobody", 2, `no client "nobody"`},
	{"backup show nothing", 1, `no backup "nothing"`},
	{"backup watch nothing", 1, `no backup "nothing"`},
	{"backup restore nothing --node manager-1 --target /x --overwrite always", 1, `no backup "nothing"`},
	{"backup verify nothing --percent 10", 1, `no backup "nothing"`},
	{"backup files nothing /etc", 1, `no backup "nothing"`},
	{"backup files nothing /etc/hosts --get -", 1, `no backup "nothing"`},
	{"backup cancel nothing", 1, `no backup "nothing"`},
	{"backup remove nothing -y", 1, `no backup "nothing"`},

	{"repository list --node nobody", 2, `no node "nobody"`},
	{"repository list --node manager-1", 0, "no repositories"},
	{"repository list --sort -name", 0, "c1"},
	{"repository show c1", 0, "c1"},
	{"repository update c1 --quota 2GiB", 0, "changed"},
	{"repository scrub c1 --wait=false", 1, "is empty"},
	{"repository copy c1", 1, "is on only one storage"},
	{"repository snapshots c1", 1, "can't read repositories"},
	{"repository files c1 snap /", 1, "can't read repositories"},
	{"repository restore c1 snap --node manager-1 --target /x --as-of 1d", 1, "is empty"},
	{"repository snapshots c1 --as-of never", 2, "write a time as"},
	{"job list --kind copy --kind scrub --status queued --repository c1 --from 1d --to 2030-01-01", 0, "no jobs"},
	{"job list --kind dance", 2, `"dance" is not one of`},
	{"job list --repository nothing", 2, `no repository "nothing"`},
	{"job show nothing", 1, `no job "nothing"`},
	{"job watch nothing", 1, `no job "nothing"`},
	{"job cancel nothing", 1, `no job "nothing"`},

	{"client remove c0 -y", 1, "has tasks (2)"},
	{"task remove t0 -y", 1, "is running as backup"},
	{"task remove t2 -y", 0, "removed"},
	{"schedule remove late -y", 0, "removed"},
	{"client remove c2 -y", 0, "removed"},

	{
		args:     "token create --roles backup-manager --uses 2 --ttl 30m --name x",
		code:     0,
		wantText: "bcm agent --roles backup-manager --join bcm1-a-",
	},
	{"token create --roles cluster-manager", 0, "bcm manager --join bcm1-m-"},
	{"token create --roles pilot", 2, `"pilot" is not one of`},
	{"token create --api --name report --ttl 90d --user admin", 0, "bcmt_"},
	{"token list --role backup-manager --revoked=false", 0, "0 of 2"},
	{"token list --api --user admin", 0, "report"},
	{"token list --user admin", 2, "unknown parameter"},

	{"user explain admin cluster:write", 0, "from Superusers"},
	{"user explain admin nothing:known", 2, "is not one of"},
	{"operator raft list-peers", 0, "leader"},
	{"operator raft transfer-leadership manager-1", 0, "is now the leader"},
	{"operator raft remove-peer nobody -y", 1, `no manager "nobody"`},
	{"operator gossip keys", 0, "grid "},
	{"operator gossip rotate", 0, "is being rotated"},
	{"operator gossip rotate", 1, "is being changed already"},
	{"operator log --manager nobody", 1, `no node "nobody"`},
	{"operator log --level loud", 2, "loud"},
	{"operator debug --for 2m", 2, "at most 1m"},
	{"operator snapshot save saved", 0, "state at index"},
	{"operator snapshot inspect saved", 0, "grid"},
	{"operator snapshot restore -y saved", 0, "the cluster now has the state of"},
	{"cert list --node manager-1 --revoked=false", 0, "c1"},
	{"cert show c1", 0, "manager-1"},
	{"audit list --by user:admin --action user.create --kind users --result ok --from 1h --to 2030-01-01", 0, "ada"},
	{"audit verify", 0, "all intact"},
}

// The commands work with the real API: it has the paths, filters and fields that they use.
func TestAgainstTheAPI(t *testing.T) {
	w, s := newAPIHarness(t)
	t.Chdir(t.TempDir())

	for _, c := range realVerbs {
		w.Stdin = "another good secret\n"
		got := w.Run(clitest.SplitArgs(c.args)...)
		if got.Code != c.code || !strings.Contains(got.Out+got.Err, c.wantText) {
			t.Errorf("bcm %s: code %d, wanted %d and %q\n%s%s", c.args, got.Code, c.code, c.wantText, got.Out, got.Err)
		}
	}

	ids := strings.Fields(w.Run("token", "list", "-q").Out)
	got := w.Run(append([]string{"token", "revoke", "-y"}, ids...)...)
	if got.Code != 0 || strings.Count(got.Out, "is revoked") != 2 {
		t.Errorf("%q: %+v", ids, got)
	}
	if got := w.Run("logout"); got.Code != 0 {
		t.Errorf("%+v", got)
	}

	got = w.Run("node", "list")
	if got.Code != 1 || !strings.Contains(got.Err, "Log in with: bcm login") {
		t.Errorf("%+v", got)
	}
	if s.index < 40 {
		t.Errorf("only %d changes", s.index)
	}
}
