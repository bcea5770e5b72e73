package cmaf

import "testing"

func TestLanguage(t *testing.T) {
	for _, c := range [][3]string{{"eng", "", "en"}, {"ger", "", "de"}, {"und", "", ""}, {"```", "", ""}, {"por", "pt-BR", "pt-BR"}, {"spa", "\"\n", "es"}} {
		code := uint16(c[0][0]&31)<<10 | uint16(c[0][1]&31)<<5 | uint16(c[0][2]&31)
		mdia := append(Box("mdhd", []byte{20: byte(code >> 8), byte(code)}), Box("elng", make([]byte, 4), []byte(c[1]+"\x00"))...)
		if got := languageOf(mdia); got != c[2] {
			t.Errorf("the language of %q is %q, want %q", c[:2], got, c[2])
		}
	}
}

func TestTransfer(t *testing.T) {
	for want, box := range map[int][]byte{
		TransferPQ: Box("colr", []byte("nclx\x00\x09\x00\x10\x00\x09\x00")), TransferHLG: Box("vpcC", []byte{1, 7: 9, 18, 9}), 0: Box("colr", []byte("prof1234")),
	} {
		if got := (&Init{Video: true, Entry: Box("vp09", make([]byte, 78), box)}).transfer(); got != want {
			t.Errorf("the transfer of %q is %d, want %d", box, got, want)
		}
	}
}
