package command

import (
	"errors"
	"fmt"
	"regexp"

	"bcm/api/client"
)

// unknownToManager matches how all released managers refuse a path, a parameter or a field that they lack.
var unknownToManager = regexp.MustCompile(
	`unknown (field|parameter); |openapi\.json lists all paths|cbor: found unknown field`)

// explainOlderManager adds the reason to such a refusal. The commands only send what their own version has.
func explainOlderManager(err error) error {
	refusal, ok := errors.AsType[*client.Refusal](err)
	if !ok || !unknownToManager.MatchString(refusal.Error()) {
		return err
	}

	manager := refusal.Header.Get("Bcm-Served-By")
	refusal.Err.Message = fmt.Sprintf("manager %s or its leader runs an older version, which doesn't have this yet; "+
		"upgrade the managers (%s)", manager, refusal.Err.Message)

	return err
}
