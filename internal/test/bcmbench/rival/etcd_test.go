package rival

import (
	"fmt"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// A comparison is fair only if the secure cluster checks tokens, and the plain one doesn't.
func TestOnlySecureEtcdWantsAToken(t *testing.T) {
	testenv.Long(t, "it builds etcd")

	binary, err := Build(t.Context(), "etcd", "")
	if err != nil {
		t.Fatal(err)
	}

	for _, secure := range []bool{true, false} {
		t.Run(fmt.Sprint("secure=", secure), func(t *testing.T) {
			e, err := StartEtcd(t.Context(), binary, t.TempDir(), secure)
			if err != nil {
				t.Fatal(err)
			}
			defer e.Stop()

			read := func() error { return e.call(t.Context(), e.hosts[0], "/v3/kv/range", `{"key":"a2V5"}`, nil) }
			if err := read(); err != nil {
				t.Fatal(err)
			}

			e.token = ""
			err = read()
			if refused := err != nil; refused != secure {
				t.Errorf("got %v for a read without a token, want it refused: %v", err, secure)
			}
		})
	}
}

func TestAProgramThatIsNoEtcdIsReported(t *testing.T) {
	_, err := StartEtcd(t.Context(), "false", t.TempDir(), true)
	if err == nil || !strings.Contains(err.Error(), "the process has ended") {
		t.Errorf("got %v, want an error that says that the process has ended", err)
	}
}
