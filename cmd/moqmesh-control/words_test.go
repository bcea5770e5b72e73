package main

import (
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// The words of libpq name the same database as its URL, and make no file.
func TestStoreInWords(t *testing.T) {
	u, err := url.Parse(testpostgres.Start(t).Database())
	if err != nil {
		t.Fatal(err)
	}
	password, _ := u.User.Password()
	words := fmt.Sprintf("host=%s port=%s user=%s password='%s' dbname=%s", u.Hostname(), u.Port(), u.User.Username(), password, strings.Trim(u.Path, "/"))
	for name, values := range u.Query() {
		words += fmt.Sprintf(" %s='%s'", name, values[0])
	}
	t.Chdir(t.TempDir())
	for _, store := range []string{words, u.String()} {
		if status, out, stderr := invoke(t, "", "migrate", "--store", store); status != 0 || stderr != "" {
			t.Fatalf("migrate: %d, %s, %s", status, out, stderr)
		}
	}
	if status, _, stderr := invoke(t, "", "rotate-key", "--store", words); status != 0 {
		t.Errorf("rotate-key: %d, %s", status, stderr)
	}
	if files, _ := os.ReadDir("."); len(files) > 0 {
		t.Errorf("made %s", files[0].Name())
	}
}
