package structure_test

import (
	"os/exec"
	"strings"
	"testing"
)

// clientMayLink has all that package client may link besides the standard library. Users' programs link it too, and a
// change in any of it recompiles the generated code.
var clientMayLink = []string{
	"bcm/api/client",
	"bcm/fsm/errcode",

	// All outgoing connections use this package, which needs the others.
	"bcm/internal/dial",
	"bcm/internal/jsonfile",
	"github.com/hashicorp/go-hclog",
	"github.com/fatih/color",
	"github.com/mattn/go-colorable",
	"github.com/mattn/go-isatty",
	"golang.org/x/sys/...",

	// The generated code needs this library, which needs the others.
	"github.com/oapi-codegen/runtime/...",
	"github.com/apapsch/go-jsonmerge/v2",
	"github.com/google/uuid",
	"go.yaml.in/yaml/v3",
}

func TestClientLinksNoPartOfAManager(t *testing.T) {
	const notStandard = "{{if not .Standard}}{{.ImportPath}}{{end}}"

	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", notStandard, "bcm/api/client").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}

	for linked := range strings.FieldsSeq(string(out)) {
		if !allows(clientMayLink, linked) {
			t.Errorf("bcm/api/client links %s; want only %v", linked, clientMayLink)
		}
	}
}
