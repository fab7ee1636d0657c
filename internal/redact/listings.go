package redact

import (
	"bytes"
	"fmt"
	"path"
	"strings"

	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

var (
	fileModePattern = text.LazyRegexp(`^[-dlbcps][-rwxsStT]{9}$`)
	digitsPattern   = text.LazyRegexp(`^\d{1,20}$`)
	// pathElementPattern matches one element of a path. A number is a partition id only directly
	// before latest.json or a snapshot's folder, and is then matched together with that name.
	pathElementPattern = text.LazyRegexp(`\d+/(?:latest\.json|lsn_[\w-]+)|[^/:]+`)
	// rotated logs end in a number
	extensionPattern = text.LazyRegexp(
		`(?:\.(?:json|txt|toml|ya?ml|env|log|sst|gz|variables|stderr)(?:\.\d{1,3})?)*$`)
)

// redactListing reduces a directory or bucket listing to file modes, sizes and redacted paths.
func (r *rewriter) redactListing(content []byte) (out []byte) {
	for line := range bytes.Lines(content) {
		if !r.chargeWork(1 + len(line)/4) {
			break
		}
		columns := strings.Fields(string(line))
		if len(columns) == 0 || columns[0] == "total" || repository.ListsMetadataKey(line) {
			continue
		}
		name := r.replacePath(columns[len(columns)-1])
		mode, size := modeAndSize(columns)
		if !digitsPattern().MatchString(size) {
			out = fmt.Appendln(out, name)
			continue
		}
		out = fmt.Appendf(out, "%s 1 0 0 %s Jan 1 00:00 %s\n", mode, size, name)
	}
	return out
}

// modeAndSize takes the columns of one line of a file listing. It returns the file mode, and the
// text of the column that should hold the size, or "" if there is no such column. If the line is
// not from `ls -l`, it returns the mode of a regular file, and takes the size from the column
// before the name.
func modeAndSize(columns []string) (mode, size string) {
	const regularFile = "-rw-r--r--"
	const lsSizeColumn = 4
	nameColumn := len(columns) - 1
	mode = columns[0][:min(len(columns[0]), len(regularFile))]
	switch isFromLs := fileModePattern().MatchString(mode); {
	case isFromLs && nameColumn > lsSizeColumn:
		return mode, columns[lsSizeColumn]
	case isFromLs:
		return mode, ""
	case nameColumn > 0:
		return regularFile, columns[nameColumn-1]
	}
	return regularFile, ""
}

// replacePath replaces each element of a path that is not allowlisted, keeping known extensions.
func (p *pseudonymizer) replacePath(name string) string {
	return pathElementPattern().ReplaceAllStringFunc(name, func(part string) string {
		if loadAllowlist().files["name"].allowed.MatchString(part) {
			return part
		}
		end := extensionPattern().FindString(part)
		if part = strings.TrimSuffix(part, end); p.kinds[part] != "" || strings.Contains(part, "$(") {
			return p.replaceName(part) + end
		}
		// the capture script joins the elements of a path with "_", and the readers compare them
		return p.replaceEach(part, "_") + end
	})
}

// replaceFileName redacts the path of a file in a capture. A file outside the standard
// subdirectories is moved under config/.
func (p *pseudonymizer) replaceFileName(name string) string {
	folder, rest, nested := strings.Cut(name, "/")
	switch {
	case !nested:
		return p.replacePath(name)
	case loadAllowlist().files["folder"].allowed.MatchString(folder):
		return folder + "/" + p.replacePath(rest)
	}
	return "config/" + p.replacePath(name)
}

// nameOfCopy returns the path of a file in the redacted capture. A file that a container uses stays
// where the redacted manifest expects it.
func (r *rewriter) nameOfCopy(name string) string {
	manifest, isMounted := r.mountedBy[name]
	dir, _ := path.Split(manifest)
	if relative, isBelow := strings.CutPrefix(name, dir); isMounted && isBelow {
		return path.Join(path.Dir(r.replaceFileName(manifest)), r.replacePath(relative))
	}
	return r.replaceFileName(name)
}

// learnRotation records which of the files of a capture may be the rotated logs of one server.
func (r *rewriter) learnRotation(files []load.File) {
	r.filesByServer = make(map[string]int)
	for _, file := range files {
		r.filesByServer[serverlog.ServerPath(file.Name)]++
	}
}

// serverPrefixPattern matches the prefix that nameOfLog adds.
var serverPrefixPattern = text.LazyRegexp(`\bserver\d{6}\.`)

// nameOfLog is nameOfCopy for a server log. Readers recognize the files of one server by the
// beginning of their names, so these get a common prefix.
func (r *rewriter) nameOfLog(name string) string {
	dir, file := path.Split(r.nameOfCopy(name))
	if server := serverlog.ServerPath(name); r.filesByServer[server] > 1 {
		file = r.pseudonym("server", server+".*") + "." + file
	}
	return dir + file
}
