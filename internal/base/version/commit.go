package version

import (
	"regexp"
	"runtime/debug"
)

// Commit returns the first twelve digits of the commit that the program was built
// from, with "+dirty" if files were modified, or "" if Go has not recorded it.
func Commit() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return commitOf(info)
}

// pseudoVersion matches the end of the version of a commit that has no tag.
var pseudoVersion = regexp.MustCompile(`[.-]\d{14}-([0-9a-f]{12})$`)

func commitOf(info *debug.BuildInfo) string {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if revision := settings["vcs.revision"]; revision != "" {
		revision = revision[:min(len(revision), 12)]
		if settings["vcs.modified"] == "true" {
			revision += "+dirty"
		}
		return revision
	}
	// go install MODULE@VERSION builds from an archive, and records only the version.
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil {
		return m[1]
	}
	return ""
}
