package retention

import "testing"

// trackOf has pages of two chunks of 10 bytes, one each millisecond from a date on. It notes which indexes are read.
func trackOf(pages int, from int64, read map[int]bool) (t Track) {
	t.Pages, t.Bytes = pages, 20*int64(pages)
	t.Page = func(i int) Page {
		first := from + 2*int64(i)
		return Page{Chunk: Chunk{20, first, first + 1}, Count: 2}
	}
	t.Chunks = func(i int) []Chunk {
		p := t.Page(i)
		read[i] = true
		return []Chunk{{10, p.First, p.First}, {10, p.Last, p.Last}}
	}
	return t
}

func keeping(bytes int64) Terms {
	p := Policy{Limits: Limits{Bytes: bytes}}
	return Terms{Current: p, Lasting: p}
}

func TestOnlyIndexesAtTheLimitAreRead(t *testing.T) {
	read := make(map[int]bool)
	got, _ := Decide(keeping(100), Disk{}, []Track{trackOf(1000, 0, read), trackOf(1000, 0, read)})
	if got[0].Delete.Bytes != 19_950 || got[1].Delete.Bytes != 19_950 || len(read) != 1 {
		t.Errorf("%+v, after reading %d indexes", got, len(read))
	}
}

func TestMissingIndexCostsNoNewerChunk(t *testing.T) {
	old := trackOf(2, 0, nil)
	old.Chunks = func(int) []Chunk { return nil }
	if got, _ := Decide(keeping(50), Disk{}, []Track{old, trackOf(2, 100, map[int]bool{})}); got[0].Delete.Bytes != 20 || got[1].Hide.Bytes != 0 {
		t.Errorf("%+v", got)
	}
}
