package backup_test

import (
	"regexp"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestVolumes(t *testing.T) {
	const first = `"storages":["s1"],"copies":[{"storage":"s1","state":"written"}]`
	const repository = `{"name":"nas","used":3072,"auto_extend":false,` + first + `,"volumes":[` +
		`{"name":"nas","used":2048,` + first + `},` +
		`{"name":"nas.vol2","used":1024,"open":true,"weaker":"no copy in a bucket",` +
		`"storages":["s2"],"copies":[{"storage":"s2","state":"damaged"}]}]}`

	for _, c := range []struct{ command, request, output string }{
		{
			"storage repository extend nas --storage s2",
			`POST /v1/repositories/nas/extend {"storage":"s2"}`,
			"repository nas continues on s2; .* less protected: it has no copy in a bucket",
		},
		{
			"storage repository update nas --auto-extend=false",
			`PATCH /v1/repositories/nas {"auto_extend":false}`,
			"is changed",
		},
		{
			"storage repository show nas",
			"GET /v1/repositories/nas",
			`(?s)only with bcm storage repository extend.*Volume 1 +nas, 2.00 KiB.*On s1 +primary.*` +
				`Volume 2 +nas.vol2, 1.00 KiB, gets the new data.*On s2 +damaged`,
		},
		{
			"settings set --auto-extend=false",
			`PATCH /v1/settings {"maintenance":{"auto_extend":false}}`,
			"Extend repositories +only by hand",
		},
		{"storage repository list", "GET /v1/repositories", `s1 \(primary\) \+ s2 \(damaged\) +3.00 KiB`},
	} {
		w := clitest.New(t).
			On("POST /v1/repositories/nas/extend", 200, repository).
			On("PATCH /v1/repositories/nas", 200, repository).
			On("PATCH /v1/settings", 200, `{"maintenance":{"auto_extend":false}}`).
			On("GET /v1/repositories/nas", 200, repository).
			On("GET /v1/repositories", 200, `{"total":1,"items":[`+repository+`]}`)

		got := w.Run(strings.Fields(c.command)...)
		if !strings.HasPrefix(w.LastRequest(), c.request) || !regexp.MustCompile(c.output).MatchString(got.Out) {
			t.Errorf("%s: asked %s and got %+v, want %s and %s", c.command, w.LastRequest(), got, c.request, c.output)
		}
	}
}
