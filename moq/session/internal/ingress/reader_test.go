package ingress

import (
	"bytes"
	"io"
	"testing"
	"testing/iotest"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// Unused data stays at the start of Have, however the stream is split and whatever the size of the
// buffer.
func TestReaderKeepsWhatIsUnused(t *testing.T) {
	sent := bytes.Repeat([]byte("0123456789abcdef"), 10<<10)
	r := NewReader(iotest.HalfReader(bytes.NewReader(append(wire.AppendVarint(nil, 70_000), sent...))))
	defer r.Release()
	if n, err := r.Varint(wire.QUIC); n != 70_000 || err != nil {
		t.Fatalf("Varint() = %d, %v, want 70000", n, err)
	}
	var got []byte
	for len(got) < len(sent) {
		use := min(len(r.Have), 7) // leaves a rest each time
		got = append(got, r.Have[:use]...)
		r.Have = r.Have[use:]
		if err := r.More(); err != nil && err != io.EOF {
			t.Fatal(err)
		}
		if len(r.Have) > 16<<10 {
			got, r.Have = append(got, r.Have...), nil
		}
	}
	if !bytes.Equal(got, sent) {
		t.Error("what was read is not what was sent")
	}
	if err := r.More(); err != io.EOF || !r.EOF {
		t.Errorf("More() at the end = %v, EOF %t", err, r.EOF)
	}
}

// Data that can only be parsed as a whole can be longer than the largest shared buffer.
func TestReaderGrows(t *testing.T) {
	const long = 100_000
	r := NewReader(readsSomething{t, bytes.NewReader(make([]byte, long))})
	defer r.Release()
	for len(r.Have) < long {
		if err := r.More(); err != nil {
			t.Fatalf("More() = %v with %d bytes of %d", err, len(r.Have), long)
		}
	}
}

// readsSomething fails the test if it is read into an empty buffer, which would never end.
type readsSomething struct {
	t *testing.T
	io.Reader
}

func (r readsSomething) Read(p []byte) (int, error) {
	if len(p) == 0 {
		r.t.Fatal("no room to read into")
	}
	return r.Reader.Read(p)
}
