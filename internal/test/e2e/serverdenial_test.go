package e2e

import (
	"net/http"
	"strings"
	"testing"
)

// A list of the cluster keeps a server's denial, and its commands say who sees the object there.
func TestAccessListNamesItsEffectOnServers(t *testing.T) {
	t.Parallel()

	g := newTestGrid(t, "--managers", "1", "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "1")
	sesamCall(t, g.file.Sesam[0], http.MethodPost, "/sep/api/v2/acls/create", object{
		"origin": "Clients",
		"object": "3",
		"value":  `[{"id":2,"type":"GROUP","permissions":{"deny":"f---"}}]`,
	}, nil)

	says := func(command string, texts ...string) {
		t.Helper()
		out := g.mustRun(strings.Fields(command)...)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				t.Errorf("%s: want %q in:\n%s", command, text, out)
			}
		}
	}

	g.statusOf("sesam-1", "online")
	says("client add mail-1")
	says("acl set clients/mail-1 --user admin", "not written: the server is standalone")

	says("node mode sesam-1 managed --take-over")
	g.awaitOutput(`(?s)waits for a decision.*deny group OPERATOR`, "acl show clients/mail-1")

	effect := []string{"gain access: rosa\n", "still see it: Administrator, ada", "denied there: otto\n"}
	says("acl set clients/mail-1 --user rosa --user otto", effect...)
	g.awaitOutput(`USER`, "server objects sesam-1 --kind acl --json")
	says("acl show clients/mail-1", effect...)
	says("acl remove clients/mail-1 --yes", "sesam-1 keeps: deny group OPERATOR\n")
}
