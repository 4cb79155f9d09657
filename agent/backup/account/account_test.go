package account

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// directory answers as getent does on a member of a domain.
const directory = `#!/bin/sh
database=$1; status=0; shift
for key; do
	case $database/$key in
	"passwd/anna b" | passwd/70001) echo "anna b:*:70001:70513:Anna:/home/anna:/bin/sh" ;;
	"group/domain users" | group/70513) echo "domain users:*:70513:" ;;
	"initgroups/anna b") echo "anna b                70513 70600" ;;
	*) status=2 ;;
	esac
done
exit $status
`

func TestDirectory(t *testing.T) {
	programs := t.TempDir()
	t.Setenv("PATH", programs)
	if _, err := User("anna b"); !errors.Is(err, ErrUnknown) {
		t.Errorf("without getent: got %v, want %v", err, ErrUnknown)
	}

	if err := os.WriteFile(filepath.Join(programs, "getent"), []byte(directory), 0o755); err != nil {
		t.Fatal(err)
	}

	anna, err := User("anna b")
	if err != nil || anna.Uid != "70001" || anna.HomeDir != "/home/anna" {
		t.Fatalf("got %+v, %v; want user 70001 in /home/anna", anna, err)
	}
	if got, err := GroupIDs(anna); !slices.Equal(got, []string{"70513", "70600"}) {
		t.Errorf("got groups %v, %v; want 70513 and 70600", got, err)
	}
	if got, err := Groups.ID("domain users"); got != 70513 {
		t.Errorf("got group %d, %v; want 70513", got, err)
	}

	want := map[uint32]string{0: "root", 70001: "anna b"}
	if got := Users.Names([]uint32{0, 70002, 70001}); !maps.Equal(got, want) {
		t.Errorf("got names %v, want %v", got, want)
	}

	for _, name := range []string{"bernd", "70001", "--help", ""} {
		if _, err := Users.ID(name); !errors.Is(err, ErrUnknown) {
			t.Errorf("%q: got %v, want %v", name, err, ErrUnknown)
		}
	}
}
