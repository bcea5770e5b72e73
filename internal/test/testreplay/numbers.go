package testreplay

import "math/rand/v2"

// RandomNumbers returns n ascending group numbers below 2^61, for n up to 1,024. They come in short runs, between holes of any size.
func RandomNumbers(random *rand.Rand, n int) (numbers []uint64) {
	next := uint64(0)
	for i := range n {
		switch {
		case i == n/2:
			next += 1<<59 + random.Uint64N(1<<59)
		case random.IntN(3) > 0:
			next += random.Uint64N(1 << random.IntN(51))
		}
		numbers, next = append(numbers, next), next+1
	}
	return numbers
}
