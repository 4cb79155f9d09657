package deploy_test

import (
	"os/exec"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// A SEP sesam server stays in step, and can be called at each manager, while the packets of some managers
// to it are lost.
func TestServerBehindLostRoutes(t *testing.T) {
	testenv.Long(t, "it waits for connections to time out")
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("SKIPPED: curl was not found")
	}

	managers := []string{"manager-1", "manager-2", "manager-3"}
	hosts := newHosts(t, append([]string{"sesam-1"}, managers...)...)
	server, leader := hosts["sesam-1"], hosts["manager-1"]
	server.copy(testenv.Program(t, "sesamsim"), "/usr/bin/sesamsim")
	server.mustRun("sesamsim --listen :11401 >log 2>&1 &")

	start := "--bootstrap-expect 3 --admin-password-file password"
	for _, name := range managers {
		h := hosts[name]
		h.copy(testenv.Program(t, "bcm"), "/usr/bin/bcm")
		h.mustRun("echo a-long-secret-phrase >password\nbcm manager --data-dir data "+start+" >log 2>&1 &",
			"BCM_RAFT_HEARTBEAT=5s", "BCM_RAFT_ELECTION=5s", "BCM_RAFT_LEADER_LEASE=5s") // the leader stays
		h.await("bcm login admin --addr https://manager-1:7443 --cacert data/identity/ca.pem --password-file password")
		token := leader.mustRun("bcm token create --roles cluster-manager --quiet")
		start = "--join manager-1:7443 --join " + strings.TrimSpace(token)
	}

	leader.awaitOnline(3)
	leader.mustRun(`echo sesam | bcm server add sesam-1 --address sesam-1 --user Administrator \
	--password-file - --yes
bcm server entrances sesam-1 --passthrough
bcm server mode sesam-1 managed
bcm user create nina --group Operators --password-file password`)

	const (
		// The frames go to a network card that doesn't exist, so the sender gets no error.
		drop   = "ip neigh replace 10.20.30.1 lladdr 02:00:00:00:00:01 dev eth0"
		repair = "ip neigh delete 10.20.30.1 dev eth0"
		curl   = "curl -sk -o /dev/null -w '%{http_code}' "
		call   = curl + "-u Administrator:sesam https://localhost:7443/sesam/sesam-1/sep/api/v2/clients"
		nina   = curl + "-u nina:a-long-secret-phrase https://localhost:11401/sep/api/v2/clients"
		shows  = "bcm server show sesam-1 | grep "
	)

	expect := func(manager, command, status string) {
		t.Helper()
		if got := hosts[manager].mustRun(command); got != status {
			t.Errorf("at %s: got the status %s, want %s", manager, got, status)
		}
	}

	server.await(nina + " | grep 200")
	leader.await(shows + "'Connected by.*manager-1'")
	expect("manager-2", call, "200")
	expect("manager-3", call+"/find --json {}", "200")

	// A request on an open connection is not repeated, and the next one takes another route.
	for manager, command := range map[string]string{"manager-2": call, "manager-3": call + "/find --json {}"} {
		hosts[manager].mustRun(drop)
		expect(manager, command, "504")
		expect(manager, command, "200")
	}

	hosts["manager-3"].mustRun(repair)
	leader.mustRun(drop + "; bcm user disable nina || [ $? = 3 ]") // the server may still be out of reach
	server.await(nina + " | grep 401")
	leader.await(shows + "'Fails from manager-1'")
	for _, name := range managers {
		expect(name, call, "200")
	}

	expect("manager-1", curl+`-H "Authorization: Bearer $(bcm token create --api --name test --quiet)" `+
		"https://localhost:7443/v1/nodes/sesam-1/proxy/sep/api/v2/clients", "200")

	hosts["manager-3"].mustRun(drop)
	leader.await(shows + "'tried from manager-1, manager-2, manager-3'")
	hosts["manager-2"].mustRun(repair)
	leader.awaitOnline(4)
	leader.mustRun(repair)
	leader.await(shows + "'Connected by.*manager-1'")
}
