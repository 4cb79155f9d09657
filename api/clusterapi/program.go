package clusterapi

import (
	"net/http"

	"bcm/api/openapi"
	"bcm/api/program"
	"bcm/api/rest"
)

// ProgramArea defines the downloads for new machines. They need no login; see package [program].
func ProgramArea() rest.Area {
	return rest.Area{
		rest.Get(program.ScriptPath, openapi.Anyone, "getInstallScript",
			"Get the script that installs this manager's program, and joins the grid",
			rest.Raw("text/plain", sendScript)).Local(),
		rest.Get("/v1/program", openapi.Anyone, "getProgram", "Download this manager's program",
			rest.Raw(rest.BinaryType, sendProgram)).Local().Streaming().WithHead(),
	}
}

func sendScript(c *rest.Call) error {
	script, err := c.Program.Script()
	if err == nil {
		c.SendText(http.StatusOK, script)
	}

	return err
}

func sendProgram(c *rest.Call) error { return c.Program.Serve(c.Writer, c.Request) }
