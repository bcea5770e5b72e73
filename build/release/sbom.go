package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// The parts of a CycloneDX 1.6 document that we fill in. Without a serial number and a date, which it may lack, it is
// the same for the same commit.
type (
	bom struct {
		Format       string       `json:"bomFormat"`
		Spec         string       `json:"specVersion"`
		Version      int          `json:"version"`
		Metadata     metadata     `json:"metadata"`
		Components   []component  `json:"components"`
		Dependencies []dependency `json:"dependencies"`
	}
	metadata struct {
		Component component `json:"component"`
	}
	component struct {
		Type       string      `json:"type"`
		Ref        string      `json:"bom-ref"`
		Name       string      `json:"name"`
		Version    string      `json:"version"`
		PURL       string      `json:"purl"`
		Pedigree   *pedigree   `json:"pedigree,omitempty"`
		Components []component `json:"components,omitempty"`
	}
	pedigree struct {
		Notes string `json:"notes"`
	}
	dependency struct {
		Ref       string   `json:"ref"`
		DependsOn []string `json:"dependsOn"`
	}
)

func (m *module) component() component {
	purl := "pkg:golang/" + m.Path + "@" + m.Version
	c := component{Type: "library", Ref: purl, Name: m.Path, Version: m.Version, PURL: purl}
	if m.Replace != nil {
		c.Pedigree = &pedigree{"changed as build/quic/README.md says"}
	}
	return c
}

// bom lists the programs, the modules, and which program contains which.
func (l linked) bom(version string) ([]byte, error) {
	root := "pkg:golang/" + ours + "@" + version
	doc := bom{Format: "CycloneDX", Spec: "1.6", Version: 1, Metadata: metadata{
		component{Type: "application", Ref: root, Name: "moqmesh", Version: version, PURL: root},
	}}
	refs := map[string]string{}
	for _, m := range l.sorted() {
		c := m.component()
		refs[m.Path] = c.Ref
		doc.Components = append(doc.Components, c)
	}
	captions, err := captionParser()
	if err != nil {
		return nil, err
	}
	doc.Components = append(doc.Components, captions)
	for _, name := range programs {
		purl := root + "#cmd/" + name
		doc.Metadata.Component.Components = append(doc.Metadata.Component.Components,
			component{Type: "application", Ref: purl, Name: name, Version: version, PURL: purl})
		contains := dependency{Ref: purl}
		for _, path := range slices.Sorted(maps.Keys(l.of[name])) {
			contains.DependsOn = append(contains.DependsOn, refs[path])
		}
		doc.Dependencies = append(doc.Dependencies, contains)
	}
	return json.MarshalIndent(doc, "", "  ")
}

// captionParser describes the npm package in the player. The first line of its licence has its name and version.
func captionParser() (component, error) {
	c := component{Type: "library"}
	text, err := os.ReadFile(captionLicence)
	if err == nil {
		_, err = fmt.Sscan(string(text), &c.Name, &c.Version)
	}
	c.PURL = "pkg:npm/" + strings.Replace(c.Name, "@", "%40", 1) + "@" + c.Version
	c.Ref = c.PURL
	return c, err
}
