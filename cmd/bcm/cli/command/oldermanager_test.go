package command_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestRefusalsOfOlderManagersAreExplained(t *testing.T) {
	for detail, isOlder := range map[string]bool{
		"the body has invalid fields: stripes: unknown field; the fields are name": true,
		"site: unknown parameter; the parameters are limit":                        true,
		"there is no /v1/nodes; /openapi.json lists all paths":                     true,
		"entry job.create cannot be read: cbor: found unknown field":               true,
		`no node "unknown field"`:                                                  false,
	} {
		refusal := fmt.Sprintf(`{"status":422,"code":"invalid","detail":%q}`, detail)
		got := clitest.New(t).On("GET /v1/nodes", 422, refusal).Run("node", "list")
		if strings.Contains(got.Err, "runs an older version") != isOlder || got.Code != 2 {
			t.Errorf("%s: got %+v", detail, got)
		}
	}
}
