package chunk

// indexHeader begins an index. Its last byte is the version of the format.
const indexHeader = "MOQINDX\x01"

// EncodeIndex returns an index: the footers of several chunks in one file.
func EncodeIndex(chunks []Summary) []byte {
	b := appendNumbers([]byte(indexHeader), uint64(len(chunks)))
	for i := range chunks {
		b = chunks[i].append(b)
	}
	return b
}

// DecodeIndex undoes EncodeIndex.
func DecodeIndex(b []byte) (chunks []Summary, err error) {
	if b, err = cutHeader(b, indexHeader); err != nil {
		return nil, err
	}
	in := reader{rest: b}
	count := in.number()
	for b = in.rest; len(b) > 0 && !in.failed; {
		s, size, err := decodeSummary(b)
		if err != nil {
			return nil, err
		}
		chunks, b = append(chunks, s), b[size:]
	}
	if in.failed || count != uint64(len(chunks)) {
		return nil, ErrDamaged
	}
	return chunks, nil
}
