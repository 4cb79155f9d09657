package setup

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/host"
)

func TestOnlyAPersonGivesUpAnotherDisk(t *testing.T) {
	for name, c := range map[string]struct {
		typed                    string
		terminal, yes, isRemoved bool
	}{
		"its name":    {typed: "nas-usb2\n", terminal: true, isRemoved: true},
		"Enter":       {typed: "\n", terminal: true},
		"y":           {typed: "y\n", terminal: true},
		"no answer":   {terminal: true},
		"--yes":       {typed: "nas-usb2\n", terminal: true, yes: true},
		"no terminal": {typed: "nas-usb2\n"},
	} {
		t.Run(name, func(t *testing.T) {
			w := clitest.New(t).On("GET /v1/nodes/nas-usb2", 200, `{"name":"nas-usb2"}`).
				On("GET /v1/nodes/removed", 404, `{"code":"not_found"}`).
				On("DELETE /v1/nodes/nas-usb2", 204, "")

			v := &server{setup: &setup{app: w.App(), cmd: &cobra.Command{}}, manager: &host.Service{}}
			v.marker = &marker{Recovery: &recoveryMarker{OtherDisks: []string{"removed", "nas-usb2"}}}
			v.yes, v.app.IsTerminal = c.yes, func(any) bool { return c.terminal }
			v.cmd.SetContext(t.Context())
			v.cmd.SetIn(strings.NewReader(c.typed))
			v.cmd.SetOut(io.Discard)
			v.cmd.SetErr(io.Discard)

			var err error
			if v.grid, err = v.app.Grid(); err != nil {
				t.Fatal(err)
			}
			if got := v.missingDisks(); !slices.Equal(got, []string{"nas-usb2"}) {
				t.Errorf("the missing disks are %q, want nas-usb2", got)
			}

			err = v.askAboutOtherDisks()
			if err != nil || strings.HasPrefix(w.LastRequest(), "DELETE") != c.isRemoved {
				t.Errorf("got %v after the request %q, want a removal: %t", err, w.LastRequest(), c.isRemoved)
			}
		})
	}
}
