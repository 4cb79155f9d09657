package openapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"bcm/api/problem"
)

// schemaPrefix begins each reference to a named schema.
const schemaPrefix = "#/components/schemas/"

// Document is the OpenAPI 3.1 document of the API.
type Document struct {
	doc    *huma.OpenAPI
	routes []Route
}

// New returns a document without routes. The cookie has the session of the console.
func New(version, cookie string) *Document {
	if version == "" {
		version = "dev"
	}

	return &Document{doc: &huma.OpenAPI{
		OpenAPI: "3.1.0",
		Info: &huma.Info{
			Title:       "Backup Cluster Manager",
			Version:     version,
			Description: "Controls a grid of backup nodes. Send requests to any manager.",
		},
		Components: &huma.Components{
			Schemas: huma.NewMapRegistry(schemaPrefix, huma.DefaultSchemaNamer),
			SecuritySchemes: map[string]*huma.SecurityScheme{
				"bearer": {
					Type:        "http",
					Scheme:      "bearer",
					Description: "Token of a session, or API token",
				},
				"cookie": {
					Type:        "apiKey",
					In:          "cookie",
					Name:        cookie,
					Description: "The console's session",
				},
			},
		},
	}}
}

// Config returns a configuration without the extras that huma adds by default: its own paths, and
// links to schemas in responses.
func (d *Document) Config(transformers ...huma.Transformer) huma.Config {
	return huma.Config{
		OpenAPI: d.doc,
		Formats: map[string]huma.Format{
			"application/json": huma.DefaultJSONFormat,
			"json":             huma.DefaultJSONFormat,
		},
		DefaultFormat: "application/json",
		Transformers:  transformers,
	}
}

// Add adds an operation that huma does not register itself.
func (d *Document) Add(op *huma.Operation) { d.doc.AddOperation(op) }

// Operation describes a route. The caller registers the operation with huma, or calls
// [Document.Add].
func (d *Document) Operation(r Route, status int) huma.Operation {
	d.routes = append(d.routes, r)
	op := huma.Operation{
		OperationID:   r.ID,
		Method:        r.DocumentedMethod(),
		Path:          r.Path,
		Summary:       r.Summary,
		Tags:          []string{r.tag()},
		DefaultStatus: status,
		MaxBodyBytes:  -1, // the middleware limits the body
		Extensions:    map[string]any{"x-right": string(r.Right)},
		Responses:     map[string]*huma.Response{"default": d.problemResponse()},

		BodyReadTimeout:    -1,
		SkipValidateParams: true,
	}

	if r.Right != Anyone {
		op.Security = []map[string][]string{{"bearer": {}}, {"cookie": {}}}
		op.Description = fmt.Sprintf("Needs the right %s.", r.Right)
	}

	for _, part := range strings.Split(r.Path, "/") {
		if name, ok := strings.CutPrefix(part, "{"); ok {
			op.Parameters = append(op.Parameters, &huma.Param{
				Name:        strings.TrimSuffix(name, "}"),
				In:          "path",
				Required:    true,
				Description: "Id or name",
				Schema:      &huma.Schema{Type: huma.TypeString},
			})
		}
	}

	op.Parameters = append(op.Parameters, queryParams(r)...)
	if r.DocumentedMethod() != http.MethodGet {
		op.Parameters = append(op.Parameters,
			headerParam(problem.RequestHeader,
				"Id of the request. Repeating the request with the same id has no further effect"),
			headerParam("If-Match", "Refuse the request if the object no longer has this ETag"))
	}
	for _, h := range r.Headers {
		op.Parameters = append(op.Parameters, headerParam(h.Name, h.Summary))
	}

	return op
}

func headerParam(name, description string) *huma.Param {
	return &huma.Param{
		Name:        name,
		In:          "header",
		Description: description,
		Schema:      &huma.Schema{Type: huma.TypeString},
	}
}

// queryParams documents the query parameters of a route. It omits common parameters that have
// no effect there.
func queryParams(r Route) []*huma.Param {
	var params []*huma.Param
	for _, p := range r.QueryParams() {
		onlyForReads := p.Name == "wait" || p.Name == "index"
		if onlyForReads && r.Method != http.MethodGet {
			continue
		}
		if p.Name == "redirect" && r.Method == http.MethodGet {
			continue
		}

		schema := &huma.Schema{Type: p.Kind}
		param := &huma.Param{
			Name:        p.Name,
			In:          "query",
			Description: p.Summary,
			Schema:      schema,
			Required:    r.RequiredParam == p.Name,
		}

		if p.Kind == huma.TypeArray {
			explode := true
			schema.Items = &huma.Schema{Type: huma.TypeString}
			param.Explode = &explode
		}

		params = append(params, param)
	}

	return params
}

// problemResponse documents the error response.
func (d *Document) problemResponse() *huma.Response {
	return &huma.Response{
		Description: "Error",
		Content: map[string]*huma.MediaType{
			problem.MediaType: {Schema: d.Schema(reflect.TypeFor[problem.Problem]())},
		},
	}
}

// Schema returns a reference to the schema of a named type.
func (d *Document) Schema(t reflect.Type) *huma.Schema {
	return d.doc.Components.Schemas.Schema(t, true, t.Name())
}

// JSON returns the document as indented JSON.
func (d *Document) JSON() ([]byte, error) {
	doc := *d.doc
	components := *doc.Components
	components.Schemas = d.publishedSchemas()
	doc.Components = &components

	data, err := json.MarshalIndent(&doc, "", " ")
	if err != nil {
		return nil, err
	}

	return append(data, '\n'), nil
}

// operation returns the operation of a route, or nil.
func (d *Document) operation(r Route) *huma.Operation {
	item := d.doc.Paths[r.Path]
	if item == nil {
		return nil
	}

	byMethod := map[string]*huma.Operation{
		http.MethodGet:    item.Get,
		http.MethodPost:   item.Post,
		http.MethodPut:    item.Put,
		http.MethodPatch:  item.Patch,
		http.MethodDelete: item.Delete,
	}

	return byMethod[r.DocumentedMethod()]
}
