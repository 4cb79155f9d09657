package cli_test

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli"
	"bcm/cmd/bcm/cli/clitest"
)

func wantDescribed(t *testing.T, path string, c *cobra.Command) {
	t.Helper()
	if c.Short == "" || strings.HasSuffix(c.Short, ".") {
		t.Errorf("%s: got the short description %q, want one without a full stop", path, c.Short)
	}
	if c.RunE == nil || c.Args == nil {
		t.Errorf("%s: needs a rule for arguments and something to do", path)
	}

	for _, sub := range c.Commands() {
		wantDescribed(t, path+" "+sub.Name(), sub)
	}
}

// wrongUsage are invalid command lines, which must not reach a manager.
var wrongUsage = []struct{ args, wantText string }{
	{args: "nodes", wantText: `bcm has no command "nodes"; did you mean node?`},
	{args: "node", wantText: "bcm node needs a subcommand"},
	{args: "node lst", wantText: `bcm node has no subcommand "lst"; did you mean list?`},
	{
		args:     "node frobnicate",
		wantText: `bcm node has no subcommand "frobnicate"` + "\nAvailable: ",
	},
	{args: "operator raft peers", wantText: `bcm operator raft has no subcommand "peers"`},
	{args: "operator status --quiet", wantText: `bcm operator has no subcommand "status"`},
	{args: "nodes list --quiet", wantText: `bcm has no command "nodes"; did you mean node?`},
	{args: "node --jsno", wantText: "unknown flag: --jsno"},
	{args: "node list --sta online", wantText: "unknown flag: --sta; did you mean --status?"},
	{args: "node list --statsu online", wantText: "did you mean --status?"},
	{args: "node list --jsno", wantText: "did you mean --json?"},
	{
		args:     "backup list --xyzzy-frob",
		wantText: "unknown flag: --xyzzy-frob\nSee: bcm backup list --help",
	},
	{args: "node list -z", wantText: "unknown shorthand flag: 'z' in -z"},
	{args: "node list extra", wantText: `bcm node list does not take "extra"`},
	{args: "node list --limit many", wantText: `invalid argument "many" for "--limit"`},
	{args: "node list --limit -1", wantText: "--limit -1: must not be negative"},
	{args: "node list --csv -q", wantText: "can't be combined with --json or -q"},
	{args: "user list --enabled=perhaps", wantText: `--enabled "perhaps": must be true or false`},
	{args: "backup list --from yesterday", wantText: `--from "yesterday": write a time as`},
	{args: "node show", wantText: "bcm node show needs NODE"},
	{args: "node show a b", wantText: `bcm node show does not take "b"`},
	{args: "node mode a", wantText: "bcm node mode needs MODE"},
	{
		args:     "node mode a active --take-over",
		wantText: "--take-over and --drift need the mode managed",
	},
	{
		args:     "node mode a standalone --drift adopt",
		wantText: "--take-over and --drift need the mode managed",
	},
	{args: "user update ada", wantText: "nothing to change"},
	{args: "user create", wantText: "bcm user create needs NAME"},
	{
		args:     "user create ada",
		wantText: "no terminal to ask for the password on; use --password-file FILE",
	},
	{
		args:     "credential create ldap --url ldaps://l --secret",
		wantText: "no terminal to ask for the password on; use --secret-file FILE",
	},
	{args: "client add c --label x", wantText: `--label "x": write it as name=value`},
	{args: "client add c --quota lots", wantText: `--quota "lots": write a size as`},
	{
		args:     "client add c --quota 1GB --repository r",
		wantText: "takes --repository or --quota, not both",
	},
	{args: "task add t --path /x", wantText: "needs --client"},
	{args: "task add t --client c", wantText: "needs --path, or --shell or --command with --file"},
	{
		args:     "task add t --client c --path /x --command y",
		wantText: "takes --path or --command, not both",
	},
	{args: "task add t --client c --command y", wantText: "--command needs --file"},
	{
		args:     "task add t --client c --command x --shell y --file z",
		wantText: "takes --command or --shell, not both",
	},
	{args: "task add t --client c --shell y", wantText: "--shell needs --file"},
	{args: "task add t --client c --path /x --file y", wantText: "--file needs --command"},
	{args: "task add t --client c --exclude y", wantText: "need --path, --command or --shell"},
	{
		args:     "task update t --secret PGPASSWORD=x",
		wantText: "--secret PGPASSWORD takes only the name",
	},
	{
		args:     "task update t --secret PGPASSWORD",
		wantText: "no terminal to ask on; set it, or use --secret-file PGPASSWORD=FILE",
	},
	{args: "task update t --secret-file PGPASSWORD", wantText: "write it as NAME=FILE"},
	{args: "schedule add s", wantText: "needs --cron"},
	{args: "backup run", wantText: "needs a task, or --client and --path"},
	{args: "backup run t --client c", wantText: "a task defines its own client and source"},
	{args: "backup restore b --target /x", wantText: "needs --node"},
	{args: "backup restore b --node n", wantText: "needs --target"},
	{args: "token create", wantText: "needs --roles"},
	{
		args:     "token create --roles backup-manager --ttl soon",
		wantText: `--ttl "soon": write a duration as`,
	},
	{args: "token create --api --roles backup-manager", wantText: "--roles is for join tokens"},
	{args: "token create --roles backup-manager --user ada", wantText: "--user needs --api"},
	{args: "login", wantText: "give a name: there is no terminal to ask on"},
	{args: "login a b", wantText: `does not take "b"`},
	{args: "node list --addr http://x", wantText: `manager "http://x": only https is supported`},
	{
		args:     "node list --addr https://x/v1",
		wantText: "is not an address; write it as https://host:7443",
	},
}

// Invalid command lines get a clear message and send no request.
func TestWrongUsage(t *testing.T) {
	for _, c := range wrongUsage {
		t.Run(c.args, func(t *testing.T) {
			w := clitest.New(t)
			got := w.Run(clitest.SplitArgs(c.args)...)
			if got.Code != 2 || got.Out != "" {
				t.Errorf("code %d, wrote %q", got.Code, got.Out)
			}
			if !strings.HasPrefix(got.Err, "bcm") || !strings.Contains(got.Err, c.wantText) {
				t.Errorf("said   %q\nwanted %q", got.Err, c.wantText)
			}
			if len(w.Requests) > 0 {
				t.Errorf("got %q, want no request", w.Requests)
			}
		})
	}
}

// Every command has a description.
func TestEveryCommandIsDescribed(t *testing.T) {
	w := clitest.New(t)
	for _, c := range cli.Commands(w.App()) {
		wantDescribed(t, c.CommandPath(), c)
	}
}
