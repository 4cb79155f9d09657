package clusterapi

import (
	"strconv"

	"bcm/api/openapi"
	"bcm/api/rest"
)

// DocumentArea defines the documentation of the API.
func DocumentArea() rest.Area {
	return rest.Area{
		rest.Get("/openapi.json", openapi.Anyone, "openapi", "Get the OpenAPI document",
			rest.Raw("application/openapi+json", sendDocument)).Local(),
		rest.Get("/docs", openapi.Anyone, "docs", "Show the API documentation",
			rest.Raw("text/html", sendPage)).Local(),
	}
}

func sendDocument(c *rest.Call) error {
	data, err := c.Document.JSON()
	if err != nil {
		return err
	}

	c.SetHeader("Content-Type", "application/openapi+json")
	c.SetHeader("Content-Length", strconv.Itoa(len(data)))
	_, _ = c.Writer.Write(data) // it fails only if the client has disconnected

	return nil
}

// sendPage sends the documentation for people.
func sendPage(c *rest.Call) error {
	c.SetHeader("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	c.SetHeader("Content-Type", "text/html; charset=utf-8")
	return c.Document.WritePage(c.Writer)
}
