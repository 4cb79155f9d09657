package sesam

import (
	"encoding/json"
	"testing"

	"bcm/agent/sesam/rest"
)

// Documents stored in the cluster's state have no secrets at any depth.
func TestDocumentsHaveNoSecrets(t *testing.T) {
	var o rest.Object
	err := json.Unmarshal(
		[]byte(`{"name":"web","Password":"x","access":{"user":"backup","password":"x",`+
			`"ways":[{"port":22,"privateKey":"x"},["ssh",{"authToken":"x"}]]}}`),
		&o,
	)
	if err != nil {
		t.Fatal(err)
	}

	got, want := string(documentOf(o)), `{"access":{"user":"backup","ways":[{"port":22},["ssh",{}]]},"name":"web"}`
	if got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
