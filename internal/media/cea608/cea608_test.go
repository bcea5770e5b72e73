package cea608

import "testing"

func TestDetect(t *testing.T) {
	for name, tc := range map[string]struct {
		data string
		want Channels
	}{
		"pop-on and roll-up": {"\x42\xff\xfc\x94\x20\xfd\x9d\x25", Channels{0: "und", 3: "und"}},
		"padding, erasing":   {data: "\x42\xff\xfc\x80\x80\xfc\x94\x2c"},
		"invalid, CEA-708":   {data: "\x42\xff\xf8\x94\x20\xfe\x94\x20"},
		"not to be used":     {data: "\x01\xff\xfc\x94\x20"},
		"beyond the count":   {data: "\x40\xff\xfc\x94\x20"},
		"truncated":          {data: "\x5f\xff\xfc\x94"},
		"empty":              {},
	} {
		if got := Detect([]byte("\xb5\x00\x31GA94\x03" + tc.data)); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestDescriptor(t *testing.T) {
	got := Descriptor{scheme, "CC3=spa; CC1;CC5=x;eng"}.Channels().Accessibility()
	if want := (Descriptor{scheme, "CC1=und;CC3=spa"}); len(got) != 1 || got[0] != want {
		t.Errorf("%v, want %v", got, want)
	}
	if got := (Descriptor{"other", "CC1=eng"}).Channels().Accessibility(); got != nil {
		t.Errorf("another scheme gives %v", got)
	}
}
