package restore

import (
	"errors"
	"slices"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/spill"
	"bcm/internal/filename"
)

func TestUnsafeNamesAreRefused(t *testing.T) {
	tests := []struct {
		stored, before string
		want           error
	}{
		{stored: "b", before: "a"},
		{stored: filename.Stored("\xff")},
		{stored: "b", before: "b", want: filename.ErrInvalid},
		{stored: "..", want: filename.ErrInvalid},
		{stored: "a/b", want: filename.ErrInvalid},
		{stored: "\U0010FE61", want: filename.ErrInvalid}, // a second spelling of "a"
	}

	for _, test := range tests {
		if _, err := checkedName(test.stored, test.before); !errors.Is(err, test.want) {
			t.Errorf("%q after %q: got %v, want %v", test.stored, test.before, err, test.want)
		}
	}
}

func TestNestedTargetsAreFound(t *testing.T) {
	tests := []struct {
		dirs []string
		want bool
	}{
		{dirs: []string{"/srv", "/srv2"}, want: false},
		{dirs: []string{"/srv/www", "/srv-old", "/srv"}, want: true},
		{dirs: []string{"/home", "/"}, want: true},
	}

	for _, test := range tests {
		var destinations []destination
		for _, dir := range test.dirs {
			destinations = append(destinations, destination{target: backup.Target{Dir: dir}})
		}

		if got := hasNestedTargets(destinations); got != test.want {
			t.Errorf("%q: got %v, want %v", test.dirs, got, test.want)
		}
	}
}

// Directories get their attributes in the reverse order of their creation, also from a temporary file.
func TestPendingDirsComeBackLastFirst(t *testing.T) {
	r := &restorer{abort: func(err error) { t.Fatal(err) }}
	r.pendingDirs.records = spill.NewSorter(t.TempDir(), 1)
	defer r.pendingDirs.close()

	want := []string{"a/not UTF-8 \xff", "a", "."}
	for _, rel := range slices.Backward(want) {
		r.addPendingDir(pendingDir{job: job{rel: rel}})
	}

	var got []string
	for dir, err := range r.pendingDirs.all() {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, dir.rel)
	}

	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
