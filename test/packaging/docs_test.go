package packaging

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// relativeLink matches the path of a Markdown link that has no scheme.
var relativeLink = regexp.MustCompile(`\]\(([^)#:\s]+)[)#]`)

func TestShippedPagesLinkOnlyToShippedFiles(t *testing.T) {
	repository := os.DirFS("../..")
	list, err := fs.ReadFile(repository, "packaging/docs.txt")
	if err != nil {
		t.Fatal(err)
	}
	shipped := strings.Fields(string(list))
	links := 0
	for _, page := range pagesIn(t, repository, shipped) {
		text, err := fs.ReadFile(repository, page)
		if err != nil {
			t.Fatal(err)
		}
		for _, link := range relativeLink.FindAllStringSubmatch(string(text), -1) {
			links++
			target := path.Join(path.Dir(page), link[1])
			contains := func(entry string) bool { return strings.HasPrefix(target+"/", entry+"/") }
			if !slices.ContainsFunc(shipped, contains) {
				t.Errorf("%s links to %s, which a release lacks: add it to packaging/docs.txt", page, target)
			}
		}
	}
	if links == 0 {
		t.Error("the shipped pages have no links")
	}
}

// pagesIn returns the Markdown files among some files and folders, without those of installed programs.
func pagesIn(t *testing.T, repository fs.FS, roots []string) (pages []string) {
	t.Helper()
	visit := func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "node_modules" || strings.HasPrefix(entry.Name(), ".")):
			return fs.SkipDir
		case path.Ext(name) == ".md":
			pages = append(pages, name)
		}
		return nil
	}
	for _, root := range roots {
		if err := fs.WalkDir(repository, root, visit); err != nil {
			t.Fatal(err)
		}
	}
	return pages
}
