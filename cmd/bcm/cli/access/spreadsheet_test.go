package access

import "testing"

func TestUnknownColumns(t *testing.T) {
	for column, wantRefused := range map[string]bool{"Remarks": false, "enabeld": true, "Account locked": true} {
		warnings := 0
		users, err := parseUsersCSV([]byte("name,password,"+column+"\nada,secret,x\n"), func(string) { warnings++ })

		isIgnored := len(users) == 1 && warnings == 1
		if (err != nil) != wantRefused || isIgnored == wantRefused {
			t.Errorf("%s: got %v with %d warnings and %v, want refused=%v", column, users, warnings, err, wantRefused)
		}
	}
}
