package text

import "bytes"

// colorPattern matches terminal color codes. In pasted text the escape character may be missing, or
// spelled ^[.
var colorPattern = LazyRegexp(`(\x1b|\^\[)(\[[\d;?]*[a-zA-Z]|\(B)|\[\d[\d;]*m`)

// mayHaveColors is a fast prefilter for colorPattern: few lines have colors, but many have other
// brackets, such as the node list [N1, N2] or a JSON array.
func mayHaveColors(output []byte) bool {
	if bytes.IndexByte(output, '\x1b') >= 0 {
		return true
	}
	for {
		before, after, found := bytes.Cut(output, []byte("["))
		if !found {
			return false
		}
		output = bytes.TrimLeft(after, "0123456789;")
		hasSpelledEscape := bytes.HasSuffix(before, []byte("^"))
		hasColorNumbers := len(output) < len(after) && bytes.HasPrefix(output, []byte("m"))
		if hasSpelledEscape || hasColorNumbers {
			return true
		}
	}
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
