package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

// healthyManagers returns the state of a cluster with a number of healthy managers.
func healthyManagers(count int) string {
	var members []string
	for i := range count {
		members = append(members, fmt.Sprintf(`{"name":"manager-%d","voter":true,"healthy":true}`, i+1))
	}

	return fmt.Sprintf(`{"leader":"manager-1","term":3,"failure_tolerance":%d,"members":[%s]}`,
		(count-1)/2, strings.Join(members, ","))
}

func TestRaftWait(t *testing.T) {
	five := healthyManagers(5)
	changed := func(old, to string) string { return strings.Replace(five, old, to, 1) }
	down := changed(`"healthy":true`, `"healthy":false`)
	proxy := func(fields string) string { return changed(`{`, `{"proxies":[{"manager":"m",`+fields+`}],`) }

	for name, c := range map[string]struct {
		answers  []string // the last one repeats
		requests int
		want     string
	}{
		"one manager":      {[]string{healthyManagers(1)}, 7, "0 managers may be lost"},
		"three managers":   {[]string{healthyManagers(3)}, 7, "1 manager may be lost"},
		"five managers":    {[]string{five}, 7, "2 managers may be lost"},
		"one of five":      {[]string{down, down, five}, 9, "waiting: manager-1 is down or catching up\nall"},
		"stopped just now": {slices.Concat(slices.Repeat([]string{five}, 4), []string{down, five}), 12, "is down"},
		"a non-voter":      {[]string{changed(`"voter":true`, `"voter":false`), five}, 8, "not a voter yet"},
		"a spare":          {[]string{changed(`"voter":true`, `"spare":true`)}, 7, "all managers are healthy"},
		"too few":          {[]string{changed(`{`, `{"expected_managers":7,`), five}, 8, "5 of 7 expected"},
		"no leader":        {[]string{changed(`"leader":"manager-1"`, `"leader":""`), five}, 8, "no leader"},
		"transfers":        {[]string{proxy(`"transfers":{"count":2}`)}, 7, "bcm node drain m --wait"},
		"a running drain":  {[]string{proxy(`"draining":true,"transfers":{"count":2}`), five}, 8, "still has"},
		"no count":         {[]string{proxy(`"draining":true,"transfers":{"count":null}`), five}, 8, "still has"},
		"left draining":    {[]string{proxy(`"draining":true,"transfers":{"count":0}`)}, 7, "node mode m active"},
		"an election":      {[]string{five, five, changed(`"term":3`, `"term":4`)}, 9, "2 managers"},
	} {
		w := clitest.New(t)
		for _, answer := range c.answers {
			w.On("GET /v1/cluster", 200, answer)
		}

		got := w.Run("operator", "raft", "wait")
		if got.Code != 0 || !strings.Contains(got.Err+got.Out, c.want) {
			t.Errorf("%s: got %+v, want success and %q", name, got, c.want)
		}
		if len(w.Requests) != c.requests {
			t.Errorf("%s: got %d requests, want %d", name, len(w.Requests), c.requests)
		}
	}
}

func TestRaftWaitGivesUp(t *testing.T) {
	down := strings.Replace(healthyManagers(5), `"healthy":true`, `"healthy":false`, 1)

	for name, c := range map[string]struct {
		status          int
		answer, timeout string
		want            int
	}{
		"a manager stays down": {200, down, "100ms", usage.ExitUnmet},
		"no right":             {403, `{"status":403,"code":"denied","detail":"no"}`, "1m", usage.ExitFailed},
		"no time":              {200, down, "0s", usage.ExitUsage},
	} {
		w := clitest.New(t).On("GET /v1/cluster", c.status, c.answer)

		got := w.Run("operator", "raft", "wait", "--timeout", c.timeout)
		if got.Code != c.want || got.Out != "" {
			t.Errorf("%s: got %+v, want exit code %d and no output", name, got, c.want)
		}
	}
}

func TestRaftWaitForNumberOfManagers(t *testing.T) {
	three := strings.Replace(healthyManagers(3), `{`, `{"expected_managers":5,`, 1)
	for managers, want := range map[string]int{"3": 0, "0": usage.ExitUsage, "-1": usage.ExitUsage} {
		got := clitest.New(t).On("GET /v1/cluster", 200, three).Run("operator", "raft", "wait", "--managers", managers)
		if got.Code != want {
			t.Errorf("--managers %s: got %+v, want exit code %d", managers, got, want)
		}
	}
}
