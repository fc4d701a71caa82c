package stack

import (
	"strings"
	"testing"
)

func TestReadFindsTheLastReport(t *testing.T) {
	survived := "Error: connection reset\n" + pythonOpening + "\n  File \"old.py\", line 1, in old\nOSError\n" + strings.Repeat("log\n", 20)
	for _, c := range []struct{ output, message, place, site string }{
		{"panic: nil map\n\ngoroutine 9 [running]:\npanic({0x1})\n\t/go/src/runtime/panic.go:7\nx/sub.(*T).Put(0xc0)\n\t/x/sub.go:137 +0x4",
			"panic: nil map", "sub.(*T).Put", "sub.go:137"},
		{"    ^\n\nTypeError: no length\n    at drop (file:///x/sub.js:45:5)\n\nNode.js v20", "TypeError: no length", "drop", "sub.js:45"},
		{pythonOpening + "\n  File \"/x/a.py\", line 3, in main\n    drop()\n  File \"/x/b.py\", line 8, in drop\nKeyError: 't'",
			"KeyError: 't'", "drop", "b.py:8"},
		{"thread 'main' panicked at src/router.rs:12:5:\nno filter\nnote: run with RUST_BACKTRACE=1", "no filter", "router.rs:12", "router.rs:12"},
		{"Exception in thread \"main\" java.lang.NullPointerException\n\tat java.base/java.util.Map.get(Map.java:1)\n\tat x.Tree.drop(Tree.java:9)",
			"NullPointerException", "x.Tree.drop", "Tree.java:9"},
		{"broker: src/trie.c:88: drop: Assertion `node' failed.\nAborted", "Assertion `node'", "trie.c:88", "trie.c:88"},
		{"==7==ERROR: AddressSanitizer: heap-use-after-free\n    #0 0x1 in free libsanitizer/a.cpp:5\n    #1 0x2 in drop /x/trie.c:9",
			"heap-use-after-free", "drop", "trie.c:9"},
		{"Segmentation fault", "", "", ""},
	} {
		got := Read(survived + c.output)
		if !strings.Contains(got.Message, c.message) || got.Place != c.place || got.Site != c.site || len(got.Lines) == 0 {
			t.Errorf("%q gives %+v", c.output, got)
		}
	}
}
