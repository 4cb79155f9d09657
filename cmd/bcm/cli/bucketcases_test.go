package cli_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const bucketRow = `{"id":"s1","name":"vault/bcm","status":"tampered","reason":"somebody else has changed 2 objects",
	"location":{"endpoint":"https://s3.example.org","name":"vault","prefix":"bcm/","region":"eu-1"},
	"storage":"storage-9","other_storages":["storage-10"],"reported_at":"2026-03-01T11:59:00Z",
	"used":3000000000000,"locked_bytes":500000000000,"locked_until":"2026-03-20T12:00:00Z",
	"full_scrub":{"bytes":2000000000000,"cost":{"amount":180.04,"currency":"USD"}},"minimum_duration":"2160h0m0s",
	"locks":{"mode":"compliance","period":"720h0m0s","first_end":"2026-03-21T12:00:00Z"},
	"check":{"at":"2026-03-01T06:00:00Z","capabilities":{"versions":true,"object_lock":true,"sha256":true}},
	"tampering":{"last_seen":"2026-03-01T11:00:00Z","objects":2,"examples":["blobs/r1/p01: hidden\u001b[2J"]},
	"prices":{"currency":"USD","storage":20,"download":90,"writes":0.005,"reads":0.0004}}`

const bucketUse = `{"writes":9000,"lists":1000,"reads":50000,"deletes":7,"uploaded_bytes":1000000000000,
	"downloaded_bytes":100000000000,"stored_bytes":2000000000000,"cost":{"amount":1229.07,"currency":"USD"}}`

func costPage(repository, next string) string {
	return `{"month":"2026-03","total":2,` + next + `"sums":[{"amount":2458.144,"currency":"USD"}],
		"items":[{"repository":"` + repository + `","bucket":"vault/bcm","use":` + bucketUse + `}],
		"buckets":[{"name":"vault/bcm","overhead":{"lists":800,"cost":{"amount":0.004,"currency":"USD"}},
		"total":{"writes":18000,"cost":{"amount":2458.144,"currency":"USD"}}}]}`
}

func TestBucketOutput(t *testing.T) {
	w := clitest.New(t).
		On("GET /v1/buckets", 200, clitest.ListOf(bucketRow)).
		On("GET /v1/buckets/s1", 200, bucketRow).
		On("GET /v1/bucket-costs", 200, costPage("web-1", `"next":"n",`)).
		On("GET /v1/bucket-costs", 200, costPage("db-1", ""))

	var all strings.Builder
	for _, args := range []string{"storage bucket list", "storage bucket show vault/bcm/", "storage bucket costs"} {
		got := w.Run(strings.Fields(args)...)
		if got.Code != 0 {
			t.Errorf("%s: got %+v, want exit code 0", args, got)
		}

		all.WriteString("$ bcm " + args + "\n" + got.Out + got.Err + "\n")
	}

	clitest.Golden(t, "bucket.txt", all.String())
}

func TestBucketChanges(t *testing.T) {
	const (
		repository = `{"name":"r","copies":[{"storage":"disk-1"},{"storage":"storage-9","bucket":{"name":"vault/bcm",
			"full_scrub":{"bytes":2000000000000,"cost":{"amount":180.04,"currency":"USD"}}}}]}`
		scrub = "storage repository scrub r --wait=false --full"
		price = "1.82 TiB for about 180.04 USD from bucket vault/bcm"
	)

	for _, c := range []struct {
		args string
		code int
		says string
		last string // the beginning of the last request
	}{
		{scrub + " --storage storage-9", 2, price, "GET"},
		{scrub + " --storage s9", 2, price, "GET"},
		{scrub + " --storage storage-9 --yes", 0, price, `POST /v1/repositories/r/scrub {"full":true,`},
		{scrub, 0, "", `POST /v1/repositories/r/scrub {"full":true}`},
		{scrub + " --give-up", 2, "not both", ""},
		{
			"storage repository show r", 0,
			"in bucket vault/bcm; a full scrub downloads 1.82 TiB for about 180.04 USD", "GET",
		},
		{"storage bucket acknowledge vault/bcm", 0, "acknowledged", "POST /v1/buckets/s1/acknowledge"},
		{"storage bucket remove vault/bcm", 2, "add --yes", ""},
		{"storage bucket remove vault/bcm --yes", 0, "its objects stay", "DELETE /v1/buckets/s1"},
		{"storage bucket remove vault/b --yes", 1, `no bucket "vault/b"`, "GET"},
		{"storage bucket costs --limit -1", 2, "--limit is -1", ""},
		{"node remove s9 --force --yes", 0, "The data stays in bucket vault/bcm", "DELETE /v1/nodes/s9"},
	} {
		w := clitest.New(t).
			On("GET /v1/repositories/r", 200, repository).
			On("GET /v1/nodes/s9", 200, `{"name":"storage-9"}`).
			On("GET /v1/nodes/s9/impact", 200, `{"only_copies":[{"repository":"r"}],"bucket":"vault/bcm"}`).
			On("DELETE /v1/nodes/s9", 204, "").
			On("POST /v1/repositories/r/scrub", 202, `{"id":"j3","status":"queued"}`).
			On("GET /v1/buckets", 200, clitest.ListOf(bucketRow)).
			On("POST /v1/buckets/s1/acknowledge", 200, bucketRow).
			On("DELETE /v1/buckets/s1", 204, "")

		got := w.Run(strings.Fields(c.args)...)
		if got.Code != c.code || !strings.Contains(got.Out+got.Err, c.says) {
			t.Errorf("%s: got %+v, want exit code %d and %q", c.args, got, c.code, c.says)
		}

		if c.last == "" && len(w.Requests) > 0 {
			t.Errorf("%s: got the requests %q, want none", c.args, w.Requests)
		}
		if !strings.HasPrefix(w.LastRequest(), c.last) {
			t.Errorf("%s: got the requests %q, want %q as the last", c.args, w.Requests, c.last)
		}
	}
}
