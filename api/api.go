package api

import "bcm/api/rest"

// New returns the API with all its nouns.
func New(cfg rest.Config) (*rest.API, error) { return rest.New(cfg, nouns) }

// Document returns the OpenAPI 3.1 document of this version as indented JSON.
func Document() ([]byte, error) {
	a, err := New(rest.Config{Version: "v1"})
	if err != nil {
		return nil, err
	}
	return a.Document.JSON()
}
