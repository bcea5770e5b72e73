package testnumbers

import "testing"

func TestNumbersAscendAndHaveTheirIndex(t *testing.T) {
	for seed := range 12 {
		n := Of(seed)
		for _, i := range []uint64{1, 2, 3, 4, 5, 8, 12, 16, 17, 1000, maxIndex - 1} {
			number := n.Number(i)
			if index, used := n.Index(number); number <= n.Number(i-1) || number >= 1<<61 || index != i || !used {
				t.Errorf("%v: group %d has the number %d, which has the index %d", n, i, number, index)
			}
			if _, used := n.Index(number - 1); used != (n.Unused(i) == 0) {
				t.Errorf("%v: %d is used: %t, with %d unused numbers", n, number-1, used, n.Unused(i))
			}
		}
	}
}
