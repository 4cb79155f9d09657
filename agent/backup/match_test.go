package backup

import (
	"errors"
	"testing"
)

func TestMatchName(t *testing.T) {
	for _, c := range []struct {
		wanted, name string
		found        bool
	}{
		{"invoice", "Old INVOICES.ods", true},
		{"*.ODS", "invoices.ods", true},
		{"inv*", "old invoices.ods", false},
		{"report[0-9].txt", "Report7.txt", true},
		{"[Entwurf]", "[Entwurf] Brief.odt", true},
		{"[Entwurf]", "Entwurf.odt", false},
		{"[Entwurf", "Brief [entwurf 2].odt", true},
		{"what?", "So what? 1.txt", true},
		{"Müller", "Mu\u0308ller.txt", true},
		{"MU\u0308LLER", "müller.txt", true},
		{"M\xfcller", "Müller.txt", true},
		{"Müller", "M\xfcller.txt", true},
		{"m\xdcller", "Mu\u0308ller.txt", true},
		{"m?ller", "Mu\u0308ller", true},
		{"Müller", "Muller.txt", false},
	} {
		match, err := MatchName(c.wanted)
		if err != nil || match(c.name) != c.found {
			t.Errorf("%q in %q: %v, not %v", c.wanted, c.name, !c.found, c.found)
		}
	}

	if _, err := MatchName(""); !errors.Is(err, ErrQuery) {
		t.Error(err)
	}
}
