package rights

import "testing"

func TestIsPublic(t *testing.T) {
	private := []Period{{0, 100}, {200, 300}}
	for name, c := range map[string]struct {
		recorded Period
		choice   *Choice
		want     bool
	}{
		"made in private":                     {Period{10, 90}, nil, false},
		"begun in private":                    {Period{99, 150}, nil, false},
		"made in public":                      {Period{100, 199}, nil, true},
		"ended in private":                    {Period{150, 200}, nil, false},
		"around a private period":             {Period{150, 350}, nil, false},
		"still being made, in public":         {Period{300, Forever}, nil, true},
		"by an archive whose clock is behind": {Period{250, 190}, nil, false},
		"opened after its end":                {Period{10, 90}, &Choice{true, 95}, true},
		"opened while it goes on in public":   {Period{10, 190}, &Choice{true, 150}, true},
		"opened, and continued in private":    {Period{10, Forever}, &Choice{true, 150}, false},
		"closed":                              {Period{100, 150}, &Choice{false, 160}, false},
	} {
		if got := IsPublic(c.recorded, c.choice, private); got != c.want {
			t.Errorf("%s: public is %t", name, got)
		}
	}
}
