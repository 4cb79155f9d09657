package task_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestUpdateKeepsOtherPartsOfSource(t *testing.T) {
	const (
		files    = `{"paths":["/a"],"exclude":["/a/x"],"one_file_system":true}`
		snapshot = `{"paths":["/s"],"as":["/srv"]}`
		dump     = `{"command":["dump"],"name":"f","shell":true}`
	)

	for _, c := range []struct{ old, flags, want, message string }{
		{files, "--path /a --path /b", `{"paths":["/a","/b"],"exclude":["/a/x"],"one_file_system":true}`, ""},
		{files, "--path /b", `{"paths":["/b"],"exclude":["/a/x"],"one_file_system":true}`, "no longer lies below"},
		{files, "--exclude ~/x", `{"paths":["/a"],"exclude":["~/x"],"one_file_system":true}`, "not expanded"},
		{files, "--exclude= --one-file-system=false", `{"paths":["/a"]}`, ""},
		{files, "--shell dump", "", "needs --file"},
		{snapshot, "--path /etc --path /s", `{"paths":["/etc","/s"],"as":["/etc","/srv"]}`, ""},
		{snapshot, "--path /srv", `{"paths":["/srv"]}`, ""},
		{snapshot, "--path /t", "", "stood for /srv"},
		{snapshot, "--as=", `{"paths":["/s"]}`, ""},
		{dump, "--file g", `{"command":["dump"],"name":"g","shell":true}`, ""},
		{dump, "--command other", `{"command":["other"],"name":"f"}`, ""},
		{dump, "--path /a", `{"paths":["/a"]}`, ""},
	} {
		w := clitest.New(t)
		w.On("GET /v1/tasks/t", 200, `{"source":`+c.old+`}`)
		w.On("PATCH /v1/tasks/t", 200, `{"id":"t"}`)
		got := w.Run(strings.Fields("task update t " + c.flags)...)

		_, sent, _ := strings.Cut(strings.TrimSuffix(w.LastRequest(), "}"), `{"source":`)
		if sent != c.want || !strings.Contains(got.Err, c.message) {
			t.Errorf("%s with %s: got %s and %q, want %s and %q", c.old, c.flags, sent, got.Err, c.want, c.message)
		}
	}
}

func TestEnrollSendsTimeZone(t *testing.T) {
	for tz, want := range map[string]string{
		"Asia/Tokyo":                         "Asia/Tokyo",
		":/usr/share/zoneinfo/Europe/Berlin": "Europe/Berlin",
		"Mars":                               "UTC",
	} {
		w := clitest.New(t)
		w.Env["TZ"] = tz
		w.On("POST /v1/clients/c/enroll", 201, `{"id":"k"}`)
		w.Run("client", "enroll", "c")

		if got := w.LastRequest(); !strings.Contains(got, `"zone":"`+want+`"`) {
			t.Errorf("TZ=%s: got %s, want the zone %s", tz, got, want)
		}
	}
}
