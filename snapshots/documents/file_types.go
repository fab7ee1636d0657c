package documents

import (
	"path"
	"slices"
	"strings"
)

// sourceExtensions lists the file extensions of source code and of compiler output. It omits
// ".sql", because the result of a query may be saved with that extension.
var sourceExtensions = strings.Fields(`
	.js .cjs .mjs .jsx .ts .cts .mts .tsx .map .vue .svelte .css .scss .wasm
	.java .kt .kts .scala .groovy .gradle .class .py .pyi .pyc .rb .php .cs .swift
	.go .s .c .h .cc .cpp .hpp .o .rs .rlib .rmeta .proto .tf .sh .bash .ps1 .patch .diff .txtar`)

var markupExtensions = strings.Fields(".md .mdx .markdown .rst .adoc .org .tex .html .htm .xml .svg")

// IsSourceCode reports whether the file name has the extension of source code.
func IsSourceCode(name string) bool { return hasExtension(name, sourceExtensions) }

// IsMarkup reports whether the file name has the extension of Markdown, HTML or a similar format.
func IsMarkup(name string) bool { return hasExtension(name, markupExtensions) }

// IsYAML reports whether the file name has an extension of YAML.
func IsYAML(name string) bool { return hasExtension(name, []string{".yaml", ".yml"}) }

func hasExtension(name string, extensions []string) bool {
	return slices.Contains(extensions, strings.ToLower(path.Ext(name)))
}
