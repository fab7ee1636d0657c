package golden

const FileVersion = fileVersion

var (
	RelativePath     = relativePath
	DecodeRedactions = decodeRedactions
)

func (r Redactions) Apply(g *Golden) *Golden { return r.apply(g) }
func (r Redactions) Unused() Redactions      { return r.unused() }
