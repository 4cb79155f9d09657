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

	beforeChange func() // is called once, before the next change is applied; may be nil
}

func (s *singleManager) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	if s.alone != nil {
		return fsm.Result{}, s.alone
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if before := s.beforeChange; before != nil {
		s.beforeChange = nil
		before()
	}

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

func (s *singleManager) IsRevoked([]byte) bool { return false }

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
		Format:        fsm.Version,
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
			ID:       "c1",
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
		t.Fatalf("got %+v, want exit code 0", got)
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
	{args: "whoami", code: 0, wantText: "admin"},
	{
		args:     "node list --status joining --role cluster-manager --mode active --site= --sort -name --search man",
		code:     0,
		wantText: "manager-1",
	},
	{args: "node show manager-1", code: 0, wantText: "joining"},
	{args: "node mode manager-1 maintenance", code: 0, wantText: "maintenance"},
	{args: "node mode manager-1 asleep", code: 2, wantText: "maintenance, standalone, managed"},
	{args: "node drain manager-1 --wait", code: 0, wantText: "is drained"},
	{args: "node impact manager-1", code: 0, wantText: "No other backup manager for"},
	{args: "node impact nobody", code: 1, wantText: `no node "nobody"`},
	{args: "assignment list --client nobody", code: 2, wantText: `no client "nobody"`},
	{args: "client explain nobody", code: 2, wantText: `no client "nobody"`},
	{args: "node events manager-1 --from 1h --kind nodes", code: 2, wantText: "unknown flag"},
	{args: "node events manager-1", code: 0, wantText: "active → maintenance"},
	{args: "node show nobody", code: 1, wantText: `no node "nobody"`},

	{
		args:     "node add s1 --roles backup-storage --address https://s1:1 --user x",
		code:     2,
		wantText: "--address doesn't go with --roles backup-storage",
	},
	{
		args:     "node add s1 --roles sesam-server --user x",
		code:     2,
		wantText: "give --address and --user",
	},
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
	{args: "node show s1", code: 0, wantText: "Cluster mode"},
	{args: "server objects s1 --kind user --enabled true", code: 0, wantText: "no objects"},
	{args: "server objects manager-1", code: 1, wantText: "not a SEP sesam server"},
	{
		args:     "node mode s1 managed --take-over --drift report",
		code:     1,
		wantText: "nobody has looked at it yet",
	},
	{args: "server run s1 nightly", code: 2, wantText: "has no task"},
	{args: "server sync status", code: 0, wantText: "standalone"},
	{args: "server sync diff s1", code: 0, wantText: "would be taken if s1 were managed"},
	{args: "server sync diff manager-1", code: 1, wantText: "not a SEP sesam server"},
	{args: "server sync run", code: 0},
	{args: "server sync run s1", code: 1, wantText: "is standalone"},
	{args: "storage space s1", code: 1, wantText: "is not a storage"},
	{args: "storage space s1 --free", code: 1, wantText: "is not a storage"},
	{args: "storage space s1 --no-wait", code: 2, wantText: "needs --free"},
	{args: "storage space s1 --give-up=", code: 2, wantText: "is empty"},
	{args: "storage space s1 --give-up no-such-dir -y", code: 1, wantText: "on the host of s1"},
	{args: "storage reclaim s1 -y", code: 0, wantText: "has no old copies"},
	{args: "node remove s1 -y", code: 0, wantText: "removed"},

	{
		args:     "user create ada --group Operators --email a@b --full-name Ada --password-file - --disabled",
		code:     0,
		wantText: "created",
	},
	{args: "user create ada --password-file -", code: 1, wantText: "exists already"},
	{
		args:     "user create eve --group Nobody --password-file -",
		code:     2,
		wantText: `no group "Nobody"`,
	},
	{
		args:     "user list --enabled=false --group Operators --origin cluster",
		code:     0,
		wantText: "ada",
	},
	{
		args:     "user update ada --full-name Ada|L --group Auditors --group Operators --password-file -",
		code:     0,
		wantText: "changed",
	},
	{args: "user enable ada", code: 0, wantText: "enabled"},
	{args: "user disable ada", code: 0, wantText: "disabled"},
	{args: "user show ada", code: 0, wantText: "Auditors, Operators"},
	{args: "user remove ada --yes", code: 0, wantText: "removed"},
	{args: "user remove admin --yes", code: 1, wantText: "last enabled superuser"},

	{
		args:     "group create Night --right backups:read --rank 10 --description x",
		code:     0,
		wantText: "created",
	},
	{args: "group create Bad --right fly", code: 2, wantText: `"fly" is not one of`},
	{args: "group update Night --name Late --rank 20", code: 0, wantText: "changed"},
	{args: "group list --predefined=false", code: 0, wantText: "Late"},
	{args: "group show Late", code: 0, wantText: "backups:read"},
	{args: "group remove Late -y", code: 0, wantText: "removed"},

	{args: "client add c1 --address h --label a=b --quota 1GiB", code: 0, wantText: "added"},
	{args: "client add c2 --repository c1", code: 0, wantText: "added"},
	{args: "client update c1 --name c0 --label=", code: 0, wantText: "changed"},
	{args: "client list --repository c1", code: 0, wantText: "c0"},
	{args: "client show c2", code: 0, wantText: "c1"},

	{
		args:     "schedule add nightly --cron 30|2|*|*|* --zone Europe/Berlin --missed skip",
		code:     0,
		wantText: "added",
	},
	{args: "schedule add bad --cron never", code: 2, wantText: "cannot be read"},
	{args: "schedule update nightly --enabled=false --name late", code: 0, wantText: "changed"},
	{args: "schedule list --enabled=false", code: 0, wantText: "late"},
	{args: "schedule show late", code: 0, wantText: "Europe/Berlin"},

	{
		args: "task add t1 --client c0 --path /srv --exclude *.tmp --level full --schedule late " +
			"--keep-daily 7 --node manager-1",
		code:     0,
		wantText: "added",
	},
	{args: "task add t2 --client c0 --command pg_dump --file db.sql", code: 0, wantText: "added"},
	{args: "task add t3 --client c0 --path relative", code: 2, wantText: "not an absolute path"},
	{args: "task update t1 --max-age 2d", code: 0, wantText: "changed"},
	{args: "task update t1 --max-age soon", code: 2, wantText: "is not a duration"},
	{args: "task update t1 --keep-last 3 --schedule= --name t0", code: 0, wantText: "changed"},
	{args: "task disable t0", code: 0, wantText: "disabled"},
	{args: "task enable t0", code: 0, wantText: "enabled"},
	{args: "task list --client c0 --enabled true", code: 0, wantText: "pg_dump > db.sql"},
	{args: "task show t0", code: 0, wantText: "3 last"},

	{args: "backup run t0 --level copy", code: 0, wantText: "is queued"},
	{args: "task run t0", code: 1, wantText: "is queued already"},
	{args: "backup run --client c0 --path /etc", code: 0, wantText: "is queued"},
	{args: "backup run nothing", code: 1, wantText: `no task "nothing"`},
	{
		args:     "backup list --status queued --client c0 --task t0 --from 1d --to 2030-01-01",
		code:     0,
		wantText: "t0",
	},
	{args: "backup list --status lost", code: 2, wantText: `"lost" is not one of`},
	{args: "backup list --sort nothing", code: 2, wantText: "no such field"},
	{args: "backup list --client nobody", code: 2, wantText: `no client "nobody"`},
	{args: "backup show nothing", code: 1, wantText: `no backup "nothing"`},
	{args: "backup watch nothing", code: 1, wantText: `no backup "nothing"`},
	{
		args:     "backup restore nothing --node manager-1 --target /x --overwrite always",
		code:     1,
		wantText: `no backup "nothing"`,
	},
	{args: "backup verify nothing --percent 10", code: 1, wantText: `no backup "nothing"`},
	{args: "backup files nothing /etc", code: 1, wantText: `no backup "nothing"`},
	{args: "backup files nothing /etc/hosts --get -", code: 1, wantText: `no backup "nothing"`},
	{args: "backup cancel nothing", code: 1, wantText: `no backup "nothing"`},
	{args: "backup remove nothing -y", code: 1, wantText: `no backup "nothing"`},

	{args: "storage repository list --node nobody", code: 2, wantText: `no node "nobody"`},
	{args: "storage repository list --node manager-1", code: 0, wantText: "no repositories"},
	{args: "storage repository list --sort -name", code: 0, wantText: "c1"},
	{args: "storage repository show c1", code: 0, wantText: "c1"},
	{args: "storage repository update c1 --quota 2GiB", code: 0, wantText: "changed"},
	{args: "storage repository scrub c1 --wait=false", code: 1, wantText: "is empty"},
	{args: "storage repository copy c1", code: 1, wantText: "is on only one storage"},
	{args: "storage repository snapshots c1", code: 1, wantText: "can't read repositories"},
	{args: "storage repository files c1 snap /", code: 1, wantText: "can't read repositories"},
	{
		args:     "storage repository restore c1 snap --node manager-1 --target /x --as-of 1d",
		code:     1,
		wantText: "is empty",
	},
	{args: "storage repository snapshots c1 --as-of never", code: 2, wantText: "write a time as"},
	{
		args:     "job list --kind copy --kind scrub --status queued --repository c1 --from 1d --to 2030-01-01",
		code:     0,
		wantText: "no jobs",
	},
	{args: "job list --kind dance", code: 2, wantText: `"dance" is not one of`},
	{args: "job list --repository nothing", code: 2, wantText: `no repository "nothing"`},
	{args: "job show nothing", code: 1, wantText: `no job "nothing"`},
	{args: "job watch nothing", code: 1, wantText: `no job "nothing"`},
	{args: "job cancel nothing", code: 1, wantText: `no job "nothing"`},

	{args: "client remove c0 -y", code: 1, wantText: "has tasks (2)"},
	{args: "task remove t0 -y", code: 1, wantText: "is running as backup"},
	{args: "task remove t2 -y", code: 0, wantText: "removed"},
	{args: "schedule remove late -y", code: 0, wantText: "removed"},
	{args: "client remove c2 -y", code: 0, wantText: "removed"},

	{
		args:     "token create --roles backup-manager --uses 2 --ttl 30m --name x",
		code:     0,
		wantText: "bcm agent --roles backup-manager --join bcm1-a-",
	},
	{args: "token create --roles cluster-manager", code: 0, wantText: "bcm manager --join bcm1-m-"},
	{args: "token create --roles pilot", code: 2, wantText: `"pilot" is not one of`},
	{args: "token create --api --name report --ttl 90d --user admin", code: 0, wantText: "bcmt_"},
	{args: "token list --role backup-manager --revoked=false", code: 0, wantText: "0 of 2"},
	{args: "token list --api --user admin", code: 0, wantText: "report"},
	{args: "token list --user admin", code: 2, wantText: "unknown parameter"},

	{args: "client add shop-1 --label team=shop", code: 0, wantText: "is added"},
	{args: "schedule add late --cron @daily", code: 0, wantText: "late"},
	{args: "task add shop --client shop-1 --path /www --keep-weekly 2 --label a=b", code: 0, wantText: "is added"},
	{args: "task update --where team=shop --schedule late", code: 2, wantText: "schedule: (none) -> late"},
	{args: "task update --where team=none --schedule late -y", code: 2, wantText: "no task has these labels"},
	{args: "task update --where team=shop --schedule none -y", code: 2, wantText: "task shop: "},
	{args: "task update shop --keep-daily 3 --dry-run", code: 0, wantText: "1 change planned"},
	{args: "task update --where team --schedule late --keep-daily 3 --add-label c=d -y", wantText: "1 change made"},
	{args: "task update --where team --schedule late -y", code: 0, wantText: "nothing to change"},
	{args: "task list --label c=d", code: 0, wantText: "3 daily, 2 weekly"},
	{args: "task list --label a --csv", code: 0, wantText: "shop,shop-1,"},
	{args: "audit list --since 1h --action task.update --json", wantText: "retention: 2 weekly → 3 daily, 2 weekly"},
	{args: "export", code: 0, wantText: "schedule: late"},
	{args: "apply -f missing.yaml", code: 2, wantText: "missing.yaml"},
	{args: "upcoming --label team=shop", code: 0, wantText: "shop-1"},
	{args: "history --client shop-1 --days 2", code: 0, wantText: "2026-02-28"},
	{args: "history --days 1 --csv", code: 0, wantText: "day,cancelled,"},
	{args: "history --days 401", code: 2, wantText: "from 1 to 400"},
	{args: "report --month 2026-03", code: 0, wantText: "shop-1 (new)"},
	{args: "report --month 2026-03 --html", code: 0, wantText: "<html"},
	{args: "report --month 2026-03 --csv", code: 0, wantText: "shop-1"},
	{args: "report --month March --json", code: 2, wantText: `"code": "invalid"`},
	{args: "backup show shop", code: 1, wantText: "task shop has no backup yet"},
	{args: "backup delete x", code: 2, wantText: "did you mean bcm backup remove?"},
	{args: "restore", code: 2, wantText: "bcm restore needs CLIENT"},
	{args: "node list --json -q", code: 2, wantText: `"message": "bcm node list takes --json or -q, not both"`},
	{args: "task list --colour --json", code: 2, wantText: `"code": "usage"`},

	{args: "user explain admin cluster:write", code: 0, wantText: "from Superusers"},
	{args: "user explain admin nothing:known", code: 2, wantText: "is not one of"},
	{args: "operator raft list-peers", code: 0, wantText: "leader"},
	{args: "operator raft transfer-leadership manager-1", code: 0, wantText: "is now the leader"},
	{args: "operator raft remove-peer nobody -y", code: 1, wantText: `no manager "nobody"`},
	{args: "operator gossip keys", code: 0, wantText: "grid "},
	{args: "operator gossip rotate", code: 0, wantText: "is being rotated"},
	{args: "operator gossip rotate", code: 1, wantText: "is being changed already"},
	{args: "operator log --manager nobody", code: 1, wantText: `no node "nobody"`},
	{args: "operator log --level loud", code: 2, wantText: "loud"},
	{args: "operator debug --for 2m", code: 2, wantText: "at most 1m"},
	{args: "operator snapshot save saved", code: 0, wantText: "state at index"},
	{args: "operator snapshot inspect saved", code: 0, wantText: "grid"},
	{
		args:     "operator snapshot restore -y saved",
		code:     0,
		wantText: "the cluster now has the state of",
	},
	{args: "cert list --node manager-1 --revoked=false", code: 0, wantText: "c1"},
	{args: "cert show c1", code: 0, wantText: "manager-1"},
	{
		args:     "audit list --by user:admin --action user.create --kind users --result ok --from 1h --to 2030-01-01",
		code:     0,
		wantText: "ada",
	},
	{args: "audit verify", code: 0, wantText: "all intact"},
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
		t.Errorf("got %+v, want exit code 0", got)
	}

	got = w.Run("node", "list")
	if got.Code != 1 || !strings.Contains(got.Err, "Log in with: bcm login") {
		t.Errorf("got %+v, want exit code 1 and %q in the message", got, "Log in with: bcm login")
	}
	if s.index < 40 {
		t.Errorf("only %d changes", s.index)
	}
}
