package commands

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"restate-lint/internal/testing/testpath"
)

func TestMan_ListsEveryCommandAndFlag(t *testing.T) {
	inv := newInvocation(Environment{}).rootCommand()
	_, page, _ := runBuffered([]string{"man"})
	plain := strings.NewReplacer(`\-`, "-", `\fB`, "", `\fP`, "", `\&`, "").Replace(page)
	walkCommands(inv.Subcommands, nil, func(path []string, command *cli.Command) {
		_, section, ok := strings.Cut(plain, "usage: "+Name+" "+strings.Join(path, " "))
		if !ok {
			t.Errorf("the man page has no section on %q", path)
		}
		section, _, _ = strings.Cut(section, "\n.S")
		for _, flag := range command.VisibleFlags() {
			if !strings.Contains(section, "\n--"+flag.Names()[0]) {
				t.Errorf("the section on %q has nothing on --%s", path, flag.Names()[0])
			}
		}
	})
}

func TestMan_RendersWithoutWarnings(t *testing.T) {
	groff := testpath.RequireTool(t, "groff")
	_, page, _ := runBuffered([]string{"man"})
	cmd := exec.Command(groff, "-man", "-Tascii", "-ww", "-z")
	cmd.Stdin = strings.NewReader(page)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("groff rejects the man page: %v\n%s", err, out)
	}
	if len(out) > 0 {
		t.Errorf("groff prints warnings, want none:\n%s", out)
	}
}
