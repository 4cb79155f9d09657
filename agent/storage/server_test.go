package storage

import (
	"bufio"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/internal/test/testenv"
)

func sumOf(data string) string {
	sum := sha256.Sum256([]byte(data))
	return hex.EncodeToString(sum[:])
}

func TestServerProtocol(t *testing.T) {
	w := newTestEnv(t, Config{}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read | Write})
	hc := w.httpClient("n1")

	type request struct {
		method, path, body string
		headers            []string
	}
	type answer struct {
		status     int
		code, body string // an empty body isn't compared
	}

	get := func(path string, headers ...string) request { return request{"GET", path, "", headers} }
	put := func(name, body, sum string, headers ...string) request {
		return request{"PUT", "/v1/ns/" + name, body, append(headers, blob.HeaderSum, sum)}
	}

	const hello, p1 = "hello world", "/v1/ns/p1"
	sum, create := sumOf(hello), put("p1", hello, sumOf(hello), "If-None-Match", "*")
	invalid, noRoute := answer{400, "invalid", ""}, answer{404, "invalid", "no such route"}

	// Each step sees what the earlier ones have stored.
	steps := []struct {
		name string
		send request
		want answer
	}{
		{name: "store", send: create, want: answer{status: 201}},
		{name: "store nothing", send: put("p0", "", sumOf("")), want: answer{status: 201}},
		{name: "store again", send: create, want: answer{412, "exists", "blob p1 exists"}},
		{name: "overwrite", send: put("p1", "other", sumOf("other")), want: answer{409, "exists", "blob p1 exists"}},
		{name: "read", send: get(p1), want: answer{status: 200, body: hello}},
		{name: "read nothing", send: get("/v1/ns/p0"), want: answer{status: 200}},
		{name: "range", send: get(p1, "Range", "bytes=6-8"), want: answer{status: 206, body: "wor"}},
		{name: "range to the end", send: get(p1, "Range", "bytes=6-100"), want: answer{status: 206, body: "world"}},
		{
			name: "range outside",
			send: get(p1, "Range", "bytes=60-100"),
			want: answer{status: 416, body: "invalid range: failed to overlap\n"},
		},
		{name: "missing", send: get("/v1/ns/p2"), want: answer{404, "missing", "no such blob: p2"}},
		{name: "no checksum", send: request{method: "PUT", path: "/v1/ns/p2", body: "x"}, want: invalid},
		{name: "half a checksum", send: put("p2", "x", sum[:32]), want: invalid},
		{name: "long checksum", send: put("p2", "x", sum+"00"), want: invalid},
		{name: "wrong checksum", send: put("p2", "x", sum), want: answer{status: 400, code: "checksum"}},
		{name: "condition", send: put("p2", "x", sumOf("x"), "If-None-Match", `"a"`), want: invalid},
		{name: "long name", send: put(strings.Repeat("p", 201), "x", sumOf("x")), want: invalid},
		{name: "escape", send: put("..%2f..%2fetc", "x", sumOf("x")), want: invalid},
		{name: "escape read", send: get("/v1/ns/..%2fns2%2fp"), want: invalid},
		{name: "namespace", send: get("/v1/..%2fns/p1"), want: invalid},
		{name: "fence", send: get(p1, blob.HeaderFence, "one"), want: invalid},
		{name: "as of", send: get("/v1/ns/?as_of=yesterday"), want: invalid},
		{name: "route", send: get("/v2/ns/p1"), want: noRoute},
		{name: "deeper", send: get("/v1/ns/p1/p2"), want: noRoute},
		{name: "method", send: request{method: "POST", path: p1}, want: noRoute},
		{name: "delete a pack", send: request{method: "DELETE", path: p1}, want: answer{403, "no-grant", ""}},
		{name: "still there", send: get(p1), want: answer{status: 200, body: hello}},
	}

	for _, step := range steps {
		status, code, body := w.ask(hc, step.send.method, step.send.path, []byte(step.send.body), step.send.headers...)
		got := answer{status: status, code: code}
		if step.want.body != "" {
			got.body = string(body)
		}

		if got != step.want {
			t.Errorf("%s: got %d %q %q, want %+v", step.name, status, code, body, step.want)
		}
	}

	traffic := w.server.Traffic()
	if got := traffic.In.Load(); got < 11 {
		t.Errorf("got %d bytes in, want at least 11", got)
	}
	if got := traffic.Out.Load(); got < 33 {
		t.Errorf("got %d bytes out, want at least 33", got)
	}
	if got := traffic.Refused.Load(); got < 10 {
		t.Errorf("got %d refusals, want at least 10", got)
	}
}

func TestServerHead(t *testing.T) {
	w := newTestEnv(t, Config{}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read | Write})
	mustPut(t, w.store, "ns", "p1", []byte("hello"))
	want, err := w.store.Stat("ns", "p1")
	if err != nil {
		t.Fatal(err)
	}

	resp, err := w.httpClient("n1").Head(w.url + "/v1/ns/p1")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	created, err := strconv.ParseInt(resp.Header.Get(blob.HeaderCreated), 10, 64)
	noError(t, err)
	wantEqual(t, "created", created, want.Created.UnixNano())
	wantEqual(t, "resp.ContentLength", resp.ContentLength, 5)
	wantEqual(t, "resp.Header.Get(blob.HeaderSum)", resp.Header.Get(blob.HeaderSum), sumOf("hello"))
}

func TestServerList(t *testing.T) {
	w := newTestEnv(t, Config{}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read})

	for i := range 10 {
		mustPut(t, w.store, "ns", fmt.Sprintf("p%04d", i), nil)
	}

	mustPut(t, w.store, "ns", "q", []byte("data"))
	var rest sync.WaitGroup // waiting for the disk in parallel is faster
	for worker := range 30 {
		rest.Go(func() {
			for i := 10 + worker; i < 3000; i += 30 {
				if err := put(w.store, "ns", fmt.Sprintf("p%04d", i), nil); err != nil {
					t.Error(err)
				}
			}
		})
	}

	rest.Wait()
	tenth, err := w.store.Stat("ns", "p0009")
	if err != nil {
		t.Fatal(err)
	}

	for query, want := range map[string]int{
		"":          3001,
		"?prefix=q": 1,
		"?prefix=z": 0,
		"?as_of=" + tenth.Created.UTC().Format(time.RFC3339Nano):             10,
		"?prefix=p&as_of=" + tenth.Created.UTC().Format(time.RFC3339Nano):    10,
		"?prefix=q&as_of=" + tenth.Created.UTC().Format("2006-01-02T15:04Z"): -1,
	} {
		status, _, body := w.ask(w.httpClient("n1"), "GET", "/v1/ns/"+query, nil)
		if want < 0 {
			if status != 400 {
				t.Errorf("%s: got the status %d, want 400", query, status)
			}
			continue
		}

		lines := strings.Split(strings.TrimSpace(string(body)), "\n")
		end := fmt.Sprintf(`{"end":true,"count":%d}`, want)
		if want == 0 {
			end = `{"end":true}`
		}

		wantEqual(t, query+": the number of lines", len(lines), want+1)
		wantEqual(t, query+": the last line", lines[len(lines)-1], end)
	}

	seen := 0
	err = w.client("n1", "ns", blob.Options{AsOf: tenth.Created}).List(t.Context(), "", func(info blob.Info) error {
		seen++
		return nil
	})
	if err != nil || seen != 10 {
		t.Errorf("got %d blobs as of that time and %v, want 10", seen, err)
	}
}

func TestServerAccess(t *testing.T) {
	type try struct {
		method, path string
		headers      []string
		status       int
		code         string
	}

	stored := []string{blob.HeaderSum, sumOf("")}
	read := try{"GET", "/v1/ns/p1", nil, 200, ""}
	write := try{"PUT", "/v1/ns/new", stored, 201, ""}
	list := try{"GET", "/v1/ns/", nil, 200, ""}
	mark := try{"DELETE", "/v1/ns/s1", nil, 204, ""}
	del := try{"DELETE", "/v1/ns/p1", nil, 204, ""}
	replace := try{"PUT", "/v1/ns/kopia.maintenance", stored, 201, ""}

	no := func(t try, status int, code string) try {
		t.status, t.code = status, code
		return t
	}

	refused := func(t try) try { return no(t, 403, "no-grant") }
	fenced := func(t try, fence string) try {
		t.headers = append([]string{blob.HeaderFence, fence}, t.headers...)
		return t
	}

	now := time.Now()
	for name, c := range map[string]struct {
		grants Table
		at     time.Time
		tries  []try
	}{
		"no table yet": {grants: Table{}, tries: []try{no(read, 503, "stale"), no(write, 503, "stale")}},
		"no grant": {
			grants: Table{Version: blob.Fence{Index: 5}},
			at:     now,
			tries:  []try{refused(read), refused(write), refused(list), refused(mark), refused(del)},
		},
		"read": {
			grants: Table{Version: blob.Fence{Index: 5}, Grants: []Grant{{Peer: "n1", Namespace: "ns", Rights: Read}}},
			at:     now,
			tries:  []try{read, list, refused(write), refused(mark), refused(del), refused(replace)},
		},
		"write": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n1", Namespace: "ns", Rights: Read | Write}},
			},
			at:    now,
			tries: []try{read, list, write, mark, refused(del), no(replace, 409, "exists")},
		},
		"delete": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n1", Namespace: "ns", Rights: Read | Write | Delete}},
			},
			at:    now,
			tries: []try{read, list, write, mark, replace, del},
		},
		"two grants": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants: []Grant{
					{Peer: "n1", Namespace: "ns", Rights: Read},
					{Peer: "n1", Namespace: "ns", Rights: Write},
				},
			},
			at:    now,
			tries: []try{read, write, refused(del)},
		},
		"another node's": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n2", Namespace: "ns", Rights: Read | Write | Delete}},
			},
			at:    now,
			tries: []try{refused(read), refused(write), refused(list)},
		},
		"another namespace": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n1", Namespace: "ns2", Rights: Read | Write | Delete}},
			},
			at:    now,
			tries: []try{refused(read), refused(write), refused(list), refused(del)},
		},
		"unconfirmed for long": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n1", Namespace: "ns", Rights: Read | Write}},
			},
			at:    now.Add(-11 * time.Minute),
			tries: []try{no(read, 503, "stale"), no(write, 503, "stale")},
		},
		"order not known yet": {
			grants: Table{Version: blob.Fence{Index: 5}},
			at:     now,
			tries: []try{
				no(fenced(write, "0.6"), 503, "stale"), refused(fenced(write, "0.5"))},
		},
		"order of a recovered cluster": {
			grants: Table{Version: blob.Fence{Epoch: 1, Index: 5}},
			at:     now,
			tries: []try{
				no(fenced(write, "2.3"), 503, "stale"), refused(fenced(write, "1.5")), refused(fenced(write, "0.9"))},
		},
		"order after this one": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants: []Grant{{
					Peer:      "n1",
					Namespace: "ns",
					Rights:    Read | Write,
					Fence:     blob.Fence{Epoch: 1, Index: 4},
				}},
			},
			at: now,
			tries: []try{
				refused(fenced(write, "1.3")), refused(fenced(read, "0.9")), fenced(read, "1.4"), fenced(write, "1.5")},
		},
		"quota": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n1", Namespace: "ns", Rights: Read | Write}},
				Quotas:  map[string]int64{"ns": 4},
			},
			at: now,
			tries: []try{
				no(try{"PUT", "/v1/ns/p9", []string{blob.HeaderSum, sumOf("data")}, 0, ""}, 507, "quota"), write},
		},
		"quota with the right to delete": {
			grants: Table{
				Version: blob.Fence{Index: 5},
				Grants:  []Grant{{Peer: "n1", Namespace: "ns", Rights: Read | Write | Delete}},
				Quotas:  map[string]int64{"ns": 4},
			},
			at: now,
			tries: []try{
				{"PUT", "/v1/ns/p9", []string{blob.HeaderSum, sumOf("data")}, 201, ""}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, Config{}, disk.Options{MinAge: time.Nanosecond})
			for _, blob := range []string{"p1", "s1", "kopia.maintenance"} {
				mustPut(t, w.store, "ns", blob, []byte("x"))
			}

			if !c.at.IsZero() {
				w.grants.Set(c.grants, c.at)
			}

			hc := w.httpClient("n1")
			for _, try := range c.tries {
				body := ""
				if strings.HasSuffix(try.path, "p9") {
					body = "data"
				}
				status, code, text := w.ask(hc, try.method, try.path, []byte(body), try.headers...)
				if status != try.status || code != try.code {
					t.Errorf("%s %s %v: %d %q %s, want %d %q",
						try.method, try.path, try.headers, status, code, text, try.status, try.code)
				}
			}
		})
	}
}

func TestServerRefusesUnknownPeers(t *testing.T) {
	w := newTestEnv(t, Config{}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read})
	foreign := holder(t, newCA(t, "c1"), "n1").ClientTLS("", "store1") // same names, but another CA
	foreign.VerifyConnection = nil
	for name, conf := range map[string]*tls.Config{
		"no certificate":      {InsecureSkipVerify: true},
		"foreign certificate": foreign,
	} {
		tr := &http.Transport{TLSClientConfig: conf}
		if resp, err := (&http.Client{Transport: tr}).Get(w.url + "/v1/ns/"); err == nil {
			t.Errorf("%s: got %s, want a failed handshake", name, resp.Status)
			_ = resp.Body.Close()
		}

		tr.CloseIdleConnections()
	}

	w.grants.Set(Table{Version: blob.Fence{Index: 11}}, time.Now())
	if status, _, _ := w.ask(w.httpClient("n1"), "GET", "/v1/ns/", nil); status != 403 {
		t.Errorf("a revoked node: got the status %d, want 403", status)
	}
}

func TestServerShutdown(t *testing.T) {
	w := newTestEnv(t, Config{}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read | Write})
	stop := w.serve(testenv.Listen(t, testenv.ReserveAddress(t)))
	data := strings.Repeat("x", 1<<20)
	body, feed := io.Pipe()

	req, err := http.NewRequest("PUT", w.url+"/v1/ns/p1", body)
	if err != nil {
		t.Fatal(err)
	}

	req.ContentLength = int64(len(data))
	req.Header.Set(blob.HeaderSum, sumOf(data))
	status := make(chan int, 1)
	go func() {
		resp, err := w.httpClient("n1").Do(req)
		if err != nil {
			t.Errorf("the request in progress failed: %v", err)
			status <- 0
			return
		}

		_ = resp.Body.Close()
		status <- resp.StatusCode
	}()

	in := bufio.NewWriter(feed)
	if _, err := in.WriteString(data[:1<<19]); err != nil {
		t.Fatal(err)
	}

	for w.server.Traffic().In.Load() == 0 { // until the upload has started
		runtime.Gosched()
	}

	ended := make(chan struct{})
	go func() {
		stop()
		close(ended)
	}()

	if _, err := in.WriteString(data[1<<19:]); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(in.Flush(), feed.Close()); err != nil {
		t.Fatal(err)
	}
	if got := <-status; got != 201 {
		t.Errorf("the request in progress: got the status %d, want 201", got)
	}

	<-ended
	if resp, err := w.httpClient("n1").Get(w.url + "/v1/ns/p1"); err == nil {
		t.Errorf("the server still answers: %s", resp.Status)
		_ = resp.Body.Close()
	}
}

func TestServerStalledUpload(t *testing.T) {
	w := newTestEnv(t, Config{StallTimeout: 50 * time.Millisecond}, disk.Options{})
	w.setGrants(Grant{Peer: "n1", Namespace: "ns", Rights: Read | Write})
	body, feed := io.Pipe()
	t.Cleanup(func() { _ = feed.Close() })

	req, err := http.NewRequest("PUT", w.url+"/v1/ns/p1", body)
	if err != nil {
		t.Fatal(err)
	}

	req.ContentLength = 1 << 20
	req.Header.Set(blob.HeaderSum, sumOf(""))
	if resp, err := w.httpClient("n1").Do(req); err == nil {
		if resp.StatusCode < 400 {
			t.Errorf("an incomplete blob was accepted: %s", resp.Status)
		}
		_ = resp.Body.Close()
	}

	u, err := w.store.Usage()
	noError(t, err)
	wantEqual(t, "the space was not released: len(u.Namespaces)", len(u.Namespaces), 1)
	wantEqual(t, "the space was not released: u.Namespaces[0].Reserved", u.Namespaces[0].Reserved, 0)
	wantEqual(t, "the space was not released: u.Namespaces[0].Blobs", u.Namespaces[0].Blobs, 0)
}
