package evidence

import (
	"bytes"
	"encoding/json"

	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

// closingLinePattern matches the lines that restatectl, kubectl, ssh, ECS Exec, a shell and script
// print at their end, also after a success.
//
// It also matches what stands for such a line in a redacted copy: the word "text" or, from version
// 0.17.0, the bracket of a prompt. A copy marks a real error separately, with a cut-off table.
var closingLinePattern = text.LazyRegexp(`^(?:\d+ rows\. Query took \S+(?: \d\S+)*|` +
	`pod "[^"]*" deleted(?: from \S+ namespace)?|Session ended, resume using .*|` +
	`(?:Shared c|C)onnection to \S+ closed\.|Killed by signal 1\.|` +
	`Cannot perform start session: EOF|Exiting session with sessionId: \S+|exit|logout|Script done on .*|text|\[)$`)

// upperPromptPattern matches the upper lines of the prompts of Git Bash, MSYS2, Cygwin and Kali, and the
// name of a Python environment.
var upperPromptPattern = text.LazyRegexp(`^(?:\([\w.-]+\)|┌──.*\]|` +
	`(?:[^:@]+@[\w.-]+ (?:MINGW\d\d|MSYS|UCRT64|CLANG\w+)|(?:\([\w.-]+\) )?[\w.-]+@[\w.-]+) [~/][^:]*)$`)

// lastPromptPattern matches a shell prompt with no command after it, or only "exit". Most prompts
// are recognized by their last character, and the prompt of oh-my-zsh by its first.
var lastPromptPattern = text.LazyRegexp(`^(?:(?:[^<:]|:\S)*[$#%>❯➜]|➜  \S+(?: git:\(\S+\))?(?: ✗)?)(?: ?exit)?$`)

// commandPattern matches the text after a shell prompt if it is a known command: a call of an export
// tool, or a command without output, such as cd. Other text may be an error message. A file that ends
// in a prompt has no final newline, so the error of a later export is appended to that line.
var commandPattern = text.LazyRegexp(`(?:^|[ /])(?:restatectl|etcdctl|restate-lint)(?:\.exe)? +(?:-|metadata |sql |get |status|check )|` +
	`^ *(?:(?:exit|logout|clear)$|(?:cd|export|unset) [^:]*$|[A-Z_]+=\S*$)`)

// FirstStrayLine returns the first line of output that is neither JSON, nor a shell prompt, nor the
// closing line of a known tool, or "" if there is none. A bare number does not count as JSON, because it
// may be an exit code. The line has no colors, and is cut at 1 KiB.
func FirstStrayLine(output []byte) string {
	output = text.StripColors(output) // Mask would put spaces in their place, and so break up a prompt
	if masked := pasted.Mask(output); masked != nil {
		output = masked
	}
	for {
		if output = bytes.TrimLeft(output, jsonSpace+"\ufeff"); len(output) == 0 {
			return ""
		}
		if bytes.ContainsAny(output[:1], `{["n`) {
			if values := json.NewDecoder(bytes.NewReader(output)); values.Decode(new(json.RawMessage)) == nil {
				output = output[values.InputOffset():]
				continue
			}
		}
		var line []byte
		line, output, _ = bytes.Cut(output, []byte("\n"))
		plain := text.Truncate(string(bytes.TrimSpace(line)), 1<<10)
		typed, hasPrompt := pasted.CutPrompt(plain)
		isPrompt := hasPrompt && commandPattern().MatchString(typed) || lastPromptPattern().MatchString(plain) ||
			upperPromptPattern().MatchString(plain)
		if !isPrompt && !closingLinePattern().MatchString(plain) {
			return plain
		}
	}
}
