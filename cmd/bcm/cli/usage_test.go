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
	if c.Short == "" || strings.HasSuffix(c.Short, ".") || c.RunE == nil || c.Args == nil {
		t.Errorf("%s: needs a short description, a rule for arguments and something to do", path)
	}

	for _, sub := range c.Commands() {
		wantDescribed(t, path+" "+sub.Name(), sub)
	}
}

// wrongUsage are invalid command lines, which must not reach a manager.
var wrongUsage = []struct{ args, wantText string }{
	{"nodes", `bcm has no command "nodes"; did you mean node?`},
	{"node", "bcm node needs a subcommand"},
	{"node lst", `bcm node has no subcommand "lst"; did you mean list?`},
	{"node frobnicate", `bcm node has no subcommand "frobnicate"` + "\nAvailable: "},
	{"operator raft peers", `bcm operator raft has no subcommand "peers"`},
	{"operator status --json", `bcm operator has no subcommand "status"`},
	{"nodes list --json", `bcm has no command "nodes"; did you mean node?`},
	{"node --jsno", "unknown flag: --jsno"},
	{"node list --sta online", "unknown flag: --sta; did you mean --status?"},
	{"node list --statsu online", "did you mean --status?"},
	{"node list --jsno", "did you mean --json?"},
	{"backup list --xyzzy-frob", "unknown flag: --xyzzy-frob\nSee: bcm backup list --help"},
	{"node list -z", "unknown shorthand flag: 'z' in -z"},
	{"node list extra", `bcm node list does not take "extra"`},
	{"node list --limit many", `invalid argument "many" for "--limit"`},
	{"node list --limit -1", "--limit -1: must not be negative"},
	{"node list --json -q", "takes --json or -q, not both"},
	{"user list --enabled=perhaps", `--enabled "perhaps": must be true or false`},
	{"backup list --from yesterday", `--from "yesterday": write a time as`},
	{"node show", "bcm node show needs NODE"},
	{"node show a b", `bcm node show does not take "b"`},
	{"node mode a", "bcm node mode needs MODE"},
	{"node mode a active --take-over", "--take-over and --drift need the mode managed"},
	{"node mode a standalone --drift adopt", "--take-over and --drift need the mode managed"},
	{"user update ada", "nothing to change"},
	{"user create", "bcm user create needs NAME"},
	{"user create ada", "no terminal to ask for the password on; use --password-file FILE"},
	{
		args:     "credential create ldap --url ldaps://l --secret",
		wantText: "no terminal to ask for the password on; use --secret-file FILE",
	},
	{"client add c --label x", `--label "x": write it as name=value`},
	{"client add c --quota lots", `--quota "lots": write a size as`},
	{"client add c --quota 1GB --repository r", "takes --repository or --quota, not both"},
	{"task add t --path /x", "needs --client"},
	{"task add t --client c", "needs --path, or --shell or --command with --file"},
	{"task add t --client c --path /x --command y", "takes --path or --command, not both"},
	{"task add t --client c --command y", "--command needs --file"},
	{"task add t --client c --command x --shell y --file z", "takes --command or --shell, not both"},
	{"task add t --client c --shell y", "--shell needs --file"},
	{"task add t --client c --path /x --file y", "--file needs --command"},
	{"task add t --client c --exclude y", "need --path, --command or --shell"},
	{"task update t --secret PGPASSWORD=x", "--secret PGPASSWORD takes only the name"},
	{"task update t --secret PGPASSWORD", "no terminal to ask on; set it, or use --secret-file PGPASSWORD=FILE"},
	{"task update t --secret-file PGPASSWORD", "write it as NAME=FILE"},
	{"schedule add s", "needs --cron"},
	{"backup run", "needs a task, or --client and --path"},
	{"backup run t --client c", "a task defines its own client and source"},
	{"backup restore b --target /x", "needs --node"},
	{"backup restore b --node n", "needs --target"},
	{"token create", "needs --roles"},
	{"token create --roles backup-manager --ttl soon", `--ttl "soon": write a duration as`},
	{"token create --api --roles backup-manager", "--roles is for join tokens"},
	{"token create --roles backup-manager --user ada", "--user needs --api"},
	{"login", "give a name: there is no terminal to ask on"},
	{"login a b", `does not take "b"`},
	{"node list --addr http://x", `manager "http://x": only https is supported`},
	{"node list --addr https://x/y", "is not an address; write it as https://host:7443"},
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
				t.Errorf("asked %q", w.Requests)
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
