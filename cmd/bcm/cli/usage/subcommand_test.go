package usage

import "testing"

func TestSuggestions(t *testing.T) {
	for _, c := range []struct{ given, want string }{
		{"list", "list"}, {"lsit", "list"}, {"LSIT", "list"}, {"ls", "list"}, {"shwo", "show"},
		{"rem", "remove"}, {"qqqqqq", ""},
	} {
		got := DidYouMean(c.given, []string{"list", "show", "remove"}, "")
		want := ""
		if c.want != "" {
			want = "; did you mean " + c.want + "?"
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", c.given, got, want)
		}
	}
}
