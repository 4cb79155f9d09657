package clusterapi

import (
	"net/http"

	"bcm/api/rest"
)

// DocumentArea defines the documentation of the API.
func DocumentArea() rest.Area {
	return rest.Area{
		rest.Get("/openapi.json", rest.Anyone, "openapi", "Get the OpenAPI document",
			rest.Raw("application/openapi+json", sendDocument)),
		rest.Get("/docs", rest.Anyone, "docs", "Show the API documentation", rest.Raw("text/html", sendPage)),
	}
}

func sendDocument(c *rest.Call) error {
	data, err := c.Document.JSON()
	if err != nil {
		return err
	}

	c.Gin.Data(http.StatusOK, "application/openapi+json", data)
	return nil
}

// sendPage sends the documentation for people.
func sendPage(c *rest.Call) error {
	c.Gin.Header("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	c.Gin.Header("Content-Type", "text/html; charset=utf-8")
	return c.Document.Page(c.Gin.Writer)
}
