package structure_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the map of packages")

const mapFile = "../../../docs/contributing/packages.md"

const mapIntroduction = `# Map of packages

For contributors. [Architecture](architecture.md) shows how the packages fit together. ` +
	"`make gen` writes this page from the first sentence of each `doc.go`.\n"

// components have a section of their own in the map. The last section has all other packages.
var components = []string{"fsm", "cluster", "api", "agent", "cmd", "internal"}

func TestMapOfPackagesIsUpToDate(t *testing.T) {
	want := packageMap(packages(t))
	if *update {
		if err := os.WriteFile(mapFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	got, err := os.ReadFile(mapFile)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s is out of date; run make gen", mapFile)
	}
}

func packageMap(all []goPackage) string {
	const others = "Other packages"

	rows := make(map[string]string)
	for _, p := range all {
		if len(p.GoFiles) == 0 {
			continue
		}

		path := strings.TrimPrefix(p.ImportPath, "bcm/")
		section, _, _ := strings.Cut(path, "/")
		if !slices.Contains(components, section) {
			section = others
		}

		words := strings.SplitN(p.Doc, " ", 3) // "Package", its name, its job
		rows[section] += fmt.Sprintf("| `%s` | %s |\n", path, strings.TrimSuffix(words[len(words)-1], "."))
	}

	page := mapIntroduction
	for _, section := range append(components, others) {
		page += fmt.Sprintf("\n## %s\n\n| package | job |\n| --- | --- |\n%s", section, rows[section])
	}

	return page
}
