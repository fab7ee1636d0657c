package commands_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"restate-lint/internal/commands"
)

// A releaseConfig is the content of .goreleaser.yaml.
type releaseConfig struct {
	Version     int
	ProjectName string `yaml:"project_name"`
	Before      struct{ Hooks []string }
	Builds      []struct {
		Env, Flags, Ldflags, Goos, Goarch []string
		ModTimestamp                      string `yaml:"mod_timestamp"`
	}
	Archives []struct {
		NameTemplate    string `yaml:"name_template"`
		Formats         []string
		FormatOverrides []struct {
			Goos    string
			Formats []string
		} `yaml:"format_overrides"`
		BuildsInfo struct{ Mtime string } `yaml:"builds_info"`
		Files      []struct {
			Src         string
			Info        struct{ Mtime string }
			StripParent bool `yaml:"strip_parent"`
		}
	}
	Checksum struct {
		NameTemplate string `yaml:"name_template"`
		Algorithm    string
	}
	Changelog struct{ Use, Sort string }
}

// readReleaseConfig returns the configuration of GoReleaser.
func readReleaseConfig(t *testing.T) (release releaseConfig) {
	t.Helper()
	readStrictYAML(t, ".goreleaser.yaml", &release)
	return release
}

func TestRelease_IsReproducible(t *testing.T) {
	release := readReleaseConfig(t)
	build, archive := release.Builds[0], release.Archives[0]
	if !slices.Contains(build.Env, "CGO_ENABLED=0") {
		t.Errorf("the build has the environment %q, want CGO_ENABLED=0 in it", build.Env)
	}
	if !slices.Contains(build.Flags, "-trimpath") {
		t.Errorf("the build has the flags %q, want -trimpath among them", build.Flags)
	}
	if build.ModTimestamp == "" {
		t.Error("the build has no mod_timestamp, want a fixed time")
	}
	if archive.BuildsInfo.Mtime == "" {
		t.Error("the archive has no builds_info.mtime, want a fixed time")
	}
}

// A release must contain an archive for every platform that the GitHub action supports, under the
// file name that the action downloads.
func TestRelease_ProvidesArchivesThatActionDownloads(t *testing.T) {
	release := readReleaseConfig(t)
	build, archive := release.Builds[0], release.Archives[0]
	name := template.Must(template.New("").Option("missingkey=error").Parse(archive.NameTemplate))
	var names []string
	for _, system := range build.Goos {
		format := archive.Formats[0]
		for _, other := range archive.FormatOverrides {
			if other.Goos == system {
				format = other.Formats[0]
			}
		}
		for _, processor := range build.Goarch {
			var text strings.Builder
			err := name.Execute(&text, map[string]string{
				"ProjectName": release.ProjectName,
				"Version":     commands.Version,
				"Os":          system,
				"Arch":        processor,
			})
			if err != nil {
				t.Fatal(err)
			}
			names = append(names, text.String()+"."+format)
		}
	}
	// Derive the download names from the install script.
	script := readFile(t, "../..", actionDir, "install.sh")
	systems := regexp.MustCompile(`(?m)^  \w+\) os=(\w+) ending=([a-z.]+) ;;$`).FindAllStringSubmatch(script, -1)
	processors := firstGroups(`(?m)^  \w+\) arch=(\w+) ;;$`, script)
	download := firstGroups(`(?m)^archive=(.*)$`, script)[0]
	var asked []string
	for _, system := range systems {
		for _, processor := range processors {
			variables := strings.NewReplacer(
				"${version}", commands.Version, "${os}", system[1], "${arch}", processor, "$ending", system[2])
			asked = append(asked, variables.Replace(download))
		}
	}
	if len(names) != 6 {
		t.Errorf("the release has the archives %q, want 6", names)
	}
	if !slices.Equal(names, asked) {
		t.Errorf("the release has the archives %q, want those that the action downloads: %q", names, asked)
	}
	if file := release.Checksum.NameTemplate; !strings.Contains(script, " "+file+" ") {
		t.Errorf("the release has its checksums in %s, which install.sh does not mention", file)
	}
	if got := release.Checksum.Algorithm; got != "sha256" {
		t.Errorf("the release has checksums of the algorithm %q, want sha256", got)
	}
}

func TestRelease_NightlyBuildsEveryPlatform(t *testing.T) {
	build, nightly := readReleaseConfig(t).Builds[0], readFile(t, "../../.ci/nightly")
	for _, loop := range []string{
		"for os in " + strings.Join(build.Goos, " ") + ";",
		"for architecture in " + strings.Join(build.Goarch, " ") + ";",
	} {
		if !strings.Contains(nightly, loop) {
			t.Errorf(".ci/nightly lacks the loop %q", loop)
		}
	}
}

// The linker silently ignores -X for an unknown variable, so .ci/nightly also checks that the
// built program reports its commit.
func TestRelease_EveryBuildSetsTheCommit(t *testing.T) {
	const commit = "-X restate-lint/internal/commands.commit="
	for _, file := range []string{".goreleaser.yaml", ".ci/nightly", ".github/actions/check/install.sh"} {
		if !strings.Contains(readFile(t, "../..", file), commit) {
			t.Errorf("%s lacks the linker flag %q", file, commit)
		}
	}
}
