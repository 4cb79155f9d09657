package divide

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
)

func encode(t *testing.T, value any) []byte {
	t.Helper()
	data, err := cbor.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}

	return data
}

// Nodes of different versions exchange specs and reports during an upgrade.
func TestEncodedNamesStay(t *testing.T) {
	tests := []struct {
		value any
		want  string
	}{
		{value: Spec{}, want: "Bases File HugeBytes Latency Proof Range Repair Roots Search Since Version"},
		{value: cut.Range{}, want: "From To"},
		{value: source.IdentityProof{}, want: "FileSystem Marks Tops User"},
		{value: source.EntryState{FileSystem: "nfs", Share: "nas:/"}, want: "Changed FileSystem Inode Path Share"},
		{value: source.FileRange{}, want: "AllowChanges Changed Inode Modified Offset Path RangeBytes Size"},
		{value: source.PartSummary{}, want: "Excludes Groups Mounts Skipped Users"},
		{value: source.SkippedFolder{}, want: "Origin Path Reason"},
		{value: source.StoredRange{}, want: "Changed Object Recent"},
		{
			value: Report{},
			want: "Active Denied Files Findings Folders Huge MountPoints Mounts Newest Range Repaired Scan Snapshot " +
				"Stopped Stored Took Tops Unchanged Warnings",
		},
	}

	for _, test := range tests {
		var fields map[string]any
		if err := decode(encode(t, test.value), &fields); err != nil {
			t.Fatal(err)
		}

		if got := strings.Join(slices.Sorted(maps.Keys(fields)), " "); got != test.want {
			t.Errorf("%T: got the fields %s, want %s", test.value, got, test.want)
		}
	}
}

func TestSpecOfAnotherVersionIsRefused(t *testing.T) {
	_, err := ParseSpec(encode(t, Spec{Version: version + 1}))
	if !errors.Is(err, backup.ErrOtherFiles) {
		t.Errorf("got %v, want %v", err, backup.ErrOtherFiles)
	}
}

func TestReaderWantsTheNamesInItsRange(t *testing.T) {
	reader := &Reader{spec: &Spec{Range: cut.Range{From: "b/m", To: "d"}}}
	names := []string{"a", "b", "c", "d", "m"}

	for folder, want := range map[string][]string{".": {"b", "c"}, "b": {"m"}, "c": names} {
		wants := reader.Wants(folder)
		got := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return wants != nil && !wants(name) })
		if !slices.Equal(got, want) {
			t.Errorf("in %q: got %q, want %q", folder, got, want)
		}
	}
}

// The join must open the folders above a path to reach it, but may take their other entries.
func TestRereadPathMakesTheJoinListItsParents(t *testing.T) {
	var e exceptions
	e.addReread("a/b/mount")

	for at, want := range map[string]bool{"a/b/mount": true, "a/b/mount/file": true, "a/b": false, "a/b/c": false} {
		if got := e.isReread(at); got != want {
			t.Errorf("%s is read again: got %v, want %v", at, got, want)
		}
	}

	got, want := slices.Sorted(maps.Keys(e.relist)), []string{".", "a", "a/b"}
	if !slices.Equal(got, want) {
		t.Errorf("got the folders %q to list, want %q", got, want)
	}
}
