package text

import "bytes"

// colorPattern matches terminal color codes. In pasted text the escape character may be missing, or
// spelled ^[.
var colorPattern = LazyRegexp(`(\x1b|\^\[)(\[[\d;?]*[a-zA-Z]|\(B)|\[\d[\d;]*m`)

// StripColors returns output without terminal color codes. The result may share memory with output.
func StripColors(output []byte) []byte {
	// a fast prefilter: few lines have colors, but many have node lists such as [N1, N2]
	if bytes.Contains(output, []byte("\x1b(")) || bytes.Contains(output, []byte("^[")) ||
		bytes.Count(output, []byte("[")) > bytes.Count(output, []byte("[N")) {
		return colorPattern().ReplaceAll(output, nil)
	}
	return output
}
