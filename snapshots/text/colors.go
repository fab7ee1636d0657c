package text

import "bytes"

// colorPattern matches terminal color codes. In pasted text the escape character may be missing, or
// spelled ^[.
var colorPattern = LazyRegexp(`(\x1b|\^\[)(\[[\d;?]*[a-zA-Z]|\(B)|\[\d[\d;]*m`)

// mayHaveColors is a fast prefilter: few lines have colors, but many have node lists such as
// [N1, N2].
func mayHaveColors(output []byte) bool {
	return bytes.Contains(output, []byte("\x1b(")) || bytes.Contains(output, []byte("^[")) ||
		bytes.Count(output, []byte("[")) > bytes.Count(output, []byte("[N"))+bytes.Count(output, []byte("[\n"))
}

// StripColors returns output without terminal color codes. The result may share memory with output.
func StripColors(output []byte) []byte {
	if mayHaveColors(output) {
		return colorPattern().ReplaceAll(output, nil)
	}
	return output
}

// FindColors returns the start and end index of each terminal color code in output.
func FindColors(output []byte) [][]int {
	if mayHaveColors(output) {
		return colorPattern().FindAllIndex(output, -1)
	}
	return nil
}
