package main

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"
)

// TestConcurrentClients checks that with many concurrent clients every id is used once, nothing
// is lost, and everything is in the data file.
func TestConcurrentClients(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	env := newTestEnv(t, "--data-dir="+dir, "--demo", "--queue-time=0s", "--run-time=1s")
	const workers, each = 8, 10
	var mu sync.Mutex
	given := map[float64]int{}
	refused := 0

	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			mine := env.as(env.session(t))
			if w%2 == 0 {
				mine = env.as(basic("Administrator", "sesam"))
			}

			for i := range each {
				u := mine.post("users/create", fmt.Sprintf(`{"name":"u-%d-%d","password":"p","groups":["OPERATOR"]}`,
					w, i)).object()
				mine.post("users/update", fmt.Sprintf(`{"id":%v,"enabled":%v}`, u["id"], i%2 == 0))
				same := mine.post("clients/create", fmt.Sprintf(`{"name":"same-%d"}`, i))
				mine.post("clients/find", `{"name":"same-*"}`)
				mine.get("backups")
				mine.post("backups/start", startMail)
				mine.post("acls/find", `{}`)
				env.clock.advance(100 * time.Millisecond)
				mu.Lock()
				given[u["id"].(float64)]++

				if same.status == http.StatusConflict {
					refused++
				}

				mu.Unlock()
			}
		})
	}

	wg.Wait()
	if len(given) != workers*each {
		t.Errorf("%d ids for %d users", len(given), workers*each)
	}
	if refused != (workers-1)*each {
		t.Errorf("%d clients refused as duplicates, want %d", refused, (workers-1)*each)
	}

	env.clock.advance(time.Minute)
	env.get("clients")
	env.end()
	y := newTestEnv(t, "--data-dir="+dir)
	if n := len(y.inGUI().post("users/find", `{"name":"u-*"}`).column("id")); n != workers*each {
		t.Errorf("%d users after a restart, want %d", n, workers*each)
	}

	n := len(y.post("backups/find", `{"task":"mail","state":"SUCCESSFUL","startTime":"*"}`).column("id"))
	if n < workers*each {
		t.Errorf("%d backups ended well, want at least %d", n, workers*each)
	}
}

// TestConcurrentEverything uses all other shared state concurrently, for the race detector.
func TestConcurrentEverything(t *testing.T) {
	t.Parallel()

	env := newTestEnv(t, "--lock-after=3", "--session-ttl=1s", "--demo")
	var wg sync.WaitGroup
	for _, do := range []func(int){
		func(int) { env.do("PUT", controlPath+"faults", `{"jitter":"1ms","error_rate":0.1}`) },
		func(int) { env.do("PUT", controlPath+"runs", `{"run_time":"1s","next":["ERROR"]}`) },
		func(int) { env.post(controlPath+"sessions/expire", "") },
		func(int) { env.post(controlPath+"reload", "") },
		func(int) { env.get(controlPath + "requests") },
		func(i int) { env.post(controlPath+[]string{"users/lock", "users/unlock"}[i%2], `{"user":"otto"}`) },
		func(int) { env.as(basic("otto", "wrong")).get("clients") },
		func(int) { env.as(basic("rosa", "Rosa-Luxemburg-1")).get("clients") },
		func(int) { env.as(nil).post("auth/login", goodLogin) },
		func(int) {
			env.post("backups/start", startMail)
			env.clock.advance(time.Second)
		},
	} {
		wg.Go(func() {
			for i := range 30 {
				do(i)
			}
		})
	}

	wg.Wait()
	env.setFaults(`{}`)
	env.get("locations").wantColumn("name", `["LOCAL","GERMANY","FRANCE","MUC"]`)
}

// TestThousandUsers has about the load of the first synchronisation of a server.
func TestThousandUsers(t *testing.T) {
	t.Parallel()

	env := newTestEnv(t)
	started := time.Now()
	const users, workers = 1000, 8
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := w; i < users; i += workers {
				env.post("users/create", fmt.Sprintf(`{"name":"user-%04d","password":"p-%d","groups":["BACKUP"]}`,
					i, i)).object()
			}
		})
	}

	wg.Wait()
	if n := len(env.get("users").column("id")); n != users+1 {
		t.Errorf("%d users, want %d", n, users+1)
	}

	t.Logf("%d users in %v", users, time.Since(started))
}
