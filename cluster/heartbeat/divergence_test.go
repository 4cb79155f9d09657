package heartbeat

import (
	"testing"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/pki"
)

func TestCompareState(t *testing.T) {
	c := apitest.NewCluster()
	c.Init(t, pki.NewSecret())
	v := c.State.Now()

	for name, test := range map[string]struct {
		understands int
		digest      string
		differs     bool
	}{
		"equal":                        {fsm.Version, v.Digest(), false},
		"different":                    {fsm.Version, "another", true},
		"different, previous release":  {fsm.Previous, "another", true},
		"different, of an old release": {0, "another", false},
	} {
		t.Run(name, func(t *testing.T) {
			msg := Message{Applied: v.Index, Digest: test.digest, Understands: test.understands}
			if got := New(Config{ID: "m1"}).compareState(v, "m2", msg); got != test.differs {
				t.Errorf("differs is %v", got)
			}
		})
	}
}
