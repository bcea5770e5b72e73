package text

import "strconv"

// Plural returns a noun whose plural ends in s, in the form that a number of them needs.
func Plural(n int64, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}

// Counted returns a number with such a noun, as in "1 stall" and "2 stalls".
func Counted(n int64, noun string) string { return strconv.FormatInt(n, 10) + " " + Plural(n, noun) }
