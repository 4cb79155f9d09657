package machine_test

import (
	"os"
	"regexp"
	"strconv"
	"testing"

	"bcm/fsm"
)

var (
	datedHeading = regexp.MustCompile(`(?m)^## .*, \d{4}-\d\d-\d\d$`)
	formatChange = regexp.MustCompile(`The stored formats change to version (\d+)`)
)

// If the constant lags, the next change adds fields to a format that users already have.
func TestFormatsMatchTheChangelog(t *testing.T) {
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}

	newestRelease := datedHeading.FindIndex(changelog)
	if newestRelease == nil {
		t.Fatalf("no heading of the changelog matches %s", datedHeading)
	}

	if got := newestFormat(changelog[newestRelease[0]:]); got != released {
		t.Errorf("the newest release in the changelog has format %d, but the constant released is %d", got, released)
	}
	if got := newestFormat(changelog); got != fsm.Version {
		t.Errorf("the newest format in the changelog is %d, but fsm.Version is %d", got, fsm.Version)
	}
}

// newestFormat returns the first format that a part of the changelog announces, or 0.
func newestFormat(changelog []byte) (format int) {
	if match := formatChange.FindSubmatch(changelog); match != nil {
		format, _ = strconv.Atoi(string(match[1])) // it has only digits
	}

	return format
}
