package api_test

import (
	"bytes"
	"flag"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"bcm/api"
	"bcm/api/rest"
	"bcm/api/resttest"
)

var update = flag.Bool("update", false, "write what the tests compare with")

// The committed OpenAPI document is the one that this program serves.
func TestDocumentIsUpToDate(t *testing.T) {
	const path = "client/openapi.json"
	doc, err := api.Document()
	if err != nil {
		t.Fatal(err)
	}

	if *update {
		if err := os.WriteFile(path, doc, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	kept, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(kept, doc) {
		t.Errorf("%s is out of date; run make gen", path)
	}
}

// The response of each operation has a status, media type and schema that the document allows.
func TestResponsesMatchDocument(t *testing.T) {
	env := resttest.Golden(t)
	data, err := env.API.Document.JSON()
	if err != nil {
		t.Fatal(err)
	}

	doc := parseJSON(t, data)
	schemas := jsonschema.NewCompiler()
	schemas.DefaultDraft(jsonschema.Draft2020)

	if err := schemas.AddResource("urn:document", doc); err != nil {
		t.Fatal(err)
	}

	archive := goldenRequest{"getArchive", "GET", "/v1/backups/b1/files/archive?format=zip", ""}
	for _, q := range append(goldenRequests(), archive, goldenRequest{"openapi", "GET", "/openapi.json", ""}) {
		var headers []string
		if strings.HasPrefix(q.path, "/v1/cluster/snapshot") {
			headers = []string{"Content-Type", rest.BinaryType}
		}
		mismatch := documentMismatch(t, schemas, doc, routeOf(env, q.id),
			env.Ask(t, q.method, q.path, q.body, headers...))
		if mismatch != "" {
			t.Errorf("%s: got %s, want none", q.id, mismatch)
		}
	}
}

// Every parameter that the document marks as required is required.
func TestRequiredParameters(t *testing.T) {
	env := resttest.Golden(t)
	checked := 0
	for _, r := range env.API.Routes {
		if r.RequiredParam == "" {
			continue
		}

		checked++
		p := resttest.ProblemIn(t, env.Ask(t, r.Method, strings.Replace(r.Path, "{client}", "c1", 1), ""))
		switch {
		case p.Status != 422:
			t.Errorf("%s without %s: status %d, want 422: %s", r.ID, r.RequiredParam, p.Status, p.Detail)
		case len(p.Errors) != 1:
			t.Errorf("%s without %s: p.Errors = %+v, want a length of 1", r.ID, r.RequiredParam, p.Errors)
		case p.Errors[0].Field != r.RequiredParam:
			t.Errorf("%s without %s: p.Errors[0].Field = %q, want %q",
				r.ID, r.RequiredParam, p.Errors[0].Field, r.RequiredParam)
		}
	}

	if checked < 4 {
		t.Errorf("%d routes have a required parameter, want 4 or more", checked)
	}
}

func parseJSON(t *testing.T, data []byte) any {
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func routeOf(env *resttest.Env, id string) rest.Route {
	for _, r := range env.API.Routes {
		if r.ID == id {
			return r
		}
	}

	panic("no operation " + id)
}

// documentMismatch returns how a response differs from the document, or "" if it matches.
func documentMismatch(
	t *testing.T,
	schemas *jsonschema.Compiler,
	doc any,
	r rest.Route,
	got *httptest.ResponseRecorder,
) string {
	at := "/paths/" + strings.ReplaceAll(r.Path, "/", "~1") + "/" + strings.ToLower(r.Method) + "/responses/"
	if status := strconv.Itoa(got.Code); resolvePointer(doc, at+status) != nil {
		at += status
	} else if at += "default"; got.Code < 300 {
		return "status " + status + " is not in the document"
	}

	content, _ := resolvePointer(doc, at+"/content").(map[string]any)
	kind, _, _ := strings.Cut(got.Header().Get("Content-Type"), ";")
	switch {
	case len(content) == 0 && got.Body.Len() == 0:
		return ""
	case content[kind] == nil:
		return kind + " is not in the document"
	case !strings.HasSuffix(kind, "json"):
		return ""
	}

	schema, err := schemas.Compile("urn:document#" + at + "/content/" + strings.ReplaceAll(kind, "/", "~1") + "/schema")
	if err != nil {
		t.Fatal(err)
	}
	if err := schema.Validate(parseJSON(t, got.Body.Bytes())); err != nil {
		return err.Error()
	}

	return ""
}

// resolvePointer resolves a JSON pointer. It returns nil if the target does not exist.
func resolvePointer(doc any, pointer string) any {
	for _, part := range strings.Split(pointer, "/")[1:] {
		object, _ := doc.(map[string]any)
		doc = object[strings.ReplaceAll(part, "~1", "/")]
	}
	return doc
}
