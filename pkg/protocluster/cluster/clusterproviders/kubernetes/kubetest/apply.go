package kubetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Apply creates or updates the objects in a YAML manifest, which may contain several
// documents. Objects that have no namespace are placed in the given one. An unknown field
// fails the test.
func (s *Server) Apply(namespace string, manifest []byte) {
	s.t.Helper()
	documents := yaml.NewDecoder(bytes.NewReader(manifest))
	for {
		var object map[string]any
		if err := documents.Decode(&object); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			s.t.Fatal(err)
		}
		if object == nil {
			continue
		}
		metadata, _ := object["metadata"].(map[string]any)
		name, _ := metadata["name"].(string)
		into := namespace
		if of, ok := metadata["namespace"].(string); ok {
			into = of
		}
		text, err := json.Marshal(object)
		if err != nil {
			s.t.Fatal(err)
		}
		version, _ := object["apiVersion"].(string)
		kind, _ := object["kind"].(string)
		s.Do(http.MethodPatch, s.collection(version, kind, into)+"/"+name+"?fieldManager=test&force=true&fieldValidation=Strict",
			"application/apply-patch+yaml", text)
	}
}

// collection returns the API path for objects of the given kind.
func (s *Server) collection(version, kind, namespace string) string {
	s.t.Helper()
	path := "/apis/" + version
	if !strings.Contains(version, "/") {
		path = "/api/" + version
	}
	var known struct {
		Resources []struct {
			Name       string `json:"name"`
			Kind       string `json:"kind"`
			Namespaced bool   `json:"namespaced"`
		} `json:"resources"`
	}
	if err := json.Unmarshal(s.Do(http.MethodGet, path, "", nil), &known); err != nil {
		s.t.Fatal(err)
	}
	for _, r := range known.Resources {
		switch {
		case r.Kind != kind || strings.Contains(r.Name, "/"):
		case r.Namespaced:
			return path + "/namespaces/" + namespace + "/" + r.Name
		default:
			return path + "/" + r.Name
		}
	}
	s.t.Fatalf("the API server has no kind %s in %s", kind, version)
	return ""
}
