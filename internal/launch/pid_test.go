package launch

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

// The file is replaced, not emptied and written again: whoever has opened it reads a whole id.
func TestPIDFileIsReplaced(t *testing.T) {
	name := filepath.Join(t.TempDir(), "relay.pid")
	if err := writePID(name, 1); err != nil {
		t.Fatal(err)
	}
	open, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if err := writePID(name, 2); err != nil {
		t.Fatal(err)
	}
	before, _ := io.ReadAll(open)
	if now, _ := os.ReadFile(name); string(before) != "1\n" || string(now) != "2\n" {
		t.Errorf("the open file has %q and the new one %q, want 1 and 2", before, now)
	}
}
