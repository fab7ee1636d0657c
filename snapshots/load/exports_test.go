package load_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

const (
	savedNodesList = `Node Configuration (v24)
 NODE  GEN  NAME  ADDRESS                  ROLES
 N1    2    n1    http://127.0.0.1:22110/  log-server
`
	savedLogsList = `Logs v3
 L-ID  FROM-LSN  KIND        LOGLET-ID  REPLICATION  SEQUENCER  NODESET
 0     1         Replicated  0_0        {node: 1}    N1:2       [N1]
`
	session = "$ restatectl metadata get -k nodes_config\n" + smallNodes + "\n"
)

// beyondHead repeats element until the result is longer than the part of a file that a search reads.
func beyondHead(element string) string {
	return strings.Repeat(element, documents.SniffSize/len(element)+1)
}

// sortedReport returns a report after `jq -S`, with filler among its findings.
func sortedReport(filler string) string {
	return `{"captures":[{"nodes":[1],"nodeset":[1]},` + filler + `{}],"schema_version":4,"tool":{}}`
}

func TestFind_WhatMakesAFolderACapture(t *testing.T) {
	for name, test := range map[string]struct {
		file, content string
		want          bool
	}{
		"document":                  {"members.out", smallNodes, true},
		"partition table":           {"table.json", `{"version":1,"num_partitions":1}`, true},
		"name of a document":        {"nodes_config.json", "", true},
		"saved table":               {"logs.txt", savedLogsList, true},
		"saved table, no extension": {"logs", savedLogsList, true},
		"session":                   {"session.log", session, true},
		"long session":              {"session.txt", beyondHead("other output\n") + session, true},
		"wrapped like a report":     {"all.json", `{"captures":[` + smallNodes + "]}", true},

		"list of nodes":        {"nodes.txt", savedNodesList, false},
		"table in a runbook":   {"runbook.md", savedLogsList, false},
		"session in a runbook": {"runbook.md", session, false},
		"source code":          {"nodes_config.js", smallNodes, false},
		"package of npm":       {"node_modules/a/nodes_config.json", smallNodes, false},
		"partitions of AWS":    {"partitions.json", `{"partitions":[{"id":"aws"}],"version":"1.1"}`, false},
		"partitions of Kafka":  {"move.json", `{"version":1,"partitions":[{"topic":"t"}]}`, false},
		"no partitions":        {"disk.json", `{"version":1,"partitions":[]}`, false},
		"services":             {"app.json", `{"version":3,"services":{}}`, false},
		"large graph":          {"graph.json", `{"version":1,"nodes":[` + beyondHead(`{"id":1},`) + "{}]}", false},
		"JSON in a build file": {"Makefile", "all:\n" + `{"version":1,"logs":[]}`, false},
		"sorted report":        {"monday.json", sortedReport(""), false},
		"large sorted report":  {"monday.json", sortedReport(beyondHead("{},")), false},
	} {
		t.Run(name, func(t *testing.T) {
			chdirToTempTree(t, fileTree{"c/prod/doc": smallNodes, "c/other/" + test.file: test.content})
			if got := len(mustFind(t, "c/...")) == 2; got != test.want {
				t.Errorf("the folder is a capture: %t, want %t", got, test.want)
			}
		})
	}
}

func TestRead_IgnoresOtherJSONBesideAnExport(t *testing.T) {
	for name, content := range map[string]string{
		"partitions of AWS":   `{"partitions":[{"id":"aws"}],"version":"1.1"}`,
		"large sorted report": sortedReport(beyondHead("{},")),
		"sorted answer":       `{"nodes":[` + beyondHead(`{"id":1},`) + `{}],"schema_version":4,"tool":{}}`,
	} {
		t.Run(name, func(t *testing.T) {
			chdirToTempTree(t, fileTree{"c/doc": smallNodes, "c/other.json": content})
			capture := mustOpen(t, "c")
			if gaps := sourceGaps(capture); len(gaps) > 0 {
				t.Errorf("the capture has the gaps %q, want none", gaps)
			}
			if got := len(capture.Documents); got != 1 {
				t.Errorf("the capture has %d documents, want 1", got)
			}
		})
	}
}

func TestOpen_ReadsSourceCodeThatIsNamedOrInACapture(t *testing.T) {
	chdirToTempTree(t, fileTree{
		"src/nodes.js": smallNodes, "node_modules/a/doc": smallNodes,
		"mixed/nodes.js": smallNodes, "mixed/pp_epoch_0.json": smallEpoch,
	})
	for _, argument := range []string{"src/nodes.js", "node_modules/a", "node_modules/...", "mixed/..."} {
		t.Run(argument, func(t *testing.T) { nodesOf(t, mustOpen(t, argument)) })
	}
}

func TestFind_FollowsLinkIntoNodeModules(t *testing.T) {
	chdirToTempTree(t, fileTree{"node_modules/a/doc": smallNodes})
	if err := os.Symlink("node_modules/a", "prod"); err != nil {
		t.Skip(err)
	}
	mustFindOne(t, "./...")
}

func TestFind_LargeFolderMayBeCaptureOnlyWithExports(t *testing.T) {
	for file, want := range map[string]bool{"nodes_config.json": true, "notes.txt": false} {
		t.Run(file, func(t *testing.T) {
			files := fileTree{"doc": smallNodes}
			for i := range load.MaxUnrelatedEntries {
				files[fmt.Sprintf("history/%d/%s", i, file)] = ""
			}
			found, err := load.Loader{}.FindInFS(testpath.MapFS(files))
			if err != nil {
				t.Fatal(err)
			}
			got := slices.ContainsFunc(found[0].Gaps(), func(gap documents.Gap) bool { return gap.MayBeCapture })
			if got != want {
				t.Errorf("the folder may be a capture: %t, want %t", got, want)
			}
		})
	}
}

func TestFind_DoesNotMergeASecondStore(t *testing.T) {
	store := string(etcdSnapshot(t))
	for name, files := range map[string]fileTree{
		"the capture has a store": {"c/snapshot.db": store, "c/old/a/snapshot.db": store},
		"beside another capture":  {"c/doc": smallNodes, "c/old/a/snapshot.db": store, "c/old/b/doc": smallNodes},
	} {
		t.Run(name, func(t *testing.T) {
			chdirToTempTree(t, files)
			got := lists.Map(mustFind(t, "c/..."), func(c load.CaptureRef) string { return c.Name })
			if !slices.Contains(got, "old/a") {
				t.Errorf("Find() = %q, want old/a among them", got)
			}
		})
	}
}

func TestCollect_FolderOfNamedLogIsItsDirectory(t *testing.T) {
	chdirToTempTree(t, fileTree{"monday/n1.log": serverLogOf("N1")})
	logs, _, err := load.Loader{}.Collect("monday/n1.log")
	if err != nil {
		t.Fatal(err)
	}
	if got := path.Base(logs[0].Folder); got != "monday" {
		t.Errorf("Folder ends in %q, want monday", got)
	}
}

func TestFind_WhatCountsAsAFailedExport(t *testing.T) {
	reply := func(key string) string {
		return `$ etcdctl get -w json` + "\n" + `{"header":{"raft_term":4},"kvs":[{"key":"` +
			base64.StdEncoding.EncodeToString([]byte(key)) + `","mod_revision":2,"value":"eA=="}]}` + "\n"
	}
	for name, test := range map[string]struct {
		files fileTree
		want  bool
	}{
		"kubectl":            {fileTree{"c/b/etcd.json": `Error from server (NotFound): pods "etcd-0" not found`}, true},
		"one word":           {fileTree{"c/b/etcd.json": "Killed\n"}, true},
		"login shell":        {fileTree{"c/b/etcd.json": "-bash: etcdctl: Kommando nicht gefunden\n"}, true},
		"proxy":              {fileTree{"c/b/etcd.json": "404 page not found\n"}, true},
		"HTML":               {fileTree{"c/b/etcd.json": "<html>"}, true},
		"only a closing":     {fileTree{"c/b/etcd.json": "Connection to n1 closed.\n"}, true},
		"prose after JSON":   {fileTree{"c/b/etcd.json": "{}\ncontext deadline exceeded\n"}, true},
		"prose and a file":   {fileTree{"c/b/a.json": "not JSON", "c/b/test.py": ""}, false},
		"file of tee":        {fileTree{"c/b/report.json": ""}, false},
		"null":               {fileTree{"c/b/a.json": "null"}, false},
		"comment first":      {fileTree{"c/b/a.json": "// Error: none\n{}"}, false},
		"comment inside":     {fileTree{"c/b/a.json": "{\n/*\nError: none\n*/\n}"}, false},
		"comment last":       {fileTree{"c/b/a.json": "{}\n/*\nThe end\n*/"}, false},
		"template":           {fileTree{"c/b/a.json": "<% if a %>{}<% end %>"}, false},
		"other JSON, by ssh": {fileTree{"c/b/a.json": "{}\nConnection to n1 closed.\n"}, false},

		"sibling, empty":     {fileTree{"c/b/export.json": "", "c/b/README.md": ""}, true},
		"sibling, JSON":      {fileTree{"c/b/export.json": `{"code": 403}`}, true},
		"sibling, other day": {fileTree{"c/d/a-2027-01-01.json": smallNodes, "c/b/a-2027-01-02.json": "{}"}, true},
		"sibling, a report":  {fileTree{"c/b/export.json": sortedReport("")}, false},
		"no sibling":         {fileTree{"c/b/c/export.json": "{}", "c/export.json": "{}"}, false},

		"sibling, long object": {fileTree{"c/b/export.json": `{"items":[` + beyondHead(`{"message":"a"},`) + `{}]}`}, false},
		"sibling, long array":  {fileTree{"c/b/export.json": "\ufeff[" + beyondHead(`{"Id":"a"},`) + "{}]\r\n"}, false},
		"sibling, cut off":     {fileTree{"c/b/export.json": "[" + beyondHead(`{"Id":"a"},`)}, true},
		"sibling, retries":     {fileTree{"c/b/export.json": beyondHead(`{"level":"warn"}` + "\n")}, true},
		"sibling, long error":  {fileTree{"c/b/export.json": `{"stackTrace":[` + beyondHead(`"at a",`) + `""]}`}, true},
		"sibling, error output": {
			fileTree{"c/b/export.json": `{"StandardErrorContent":"` + beyondHead("no ") + `"}`}, true,
		},
		"sibling, empty etcd": {fileTree{"c/b/export.json": `{"header":{"cluster_id":1,"revision":3}}`}, true},

		"key in etcd":            {fileTree{"c/b/out.txt": reply("nodes_config")}, true},
		"key with a prefix of 1": {fileTree{"c/b/out.txt": reply("/partition_table")}, true},
		"key with a prefix of 2": {fileTree{"c/b/out.txt": reply("a/pp_epoch_1")}, true},
		"another program's key":  {fileTree{"c/b/out.txt": reply("/db_config")}, false},
		"field names of etcd":    {fileTree{"c/b/out.txt": `"kvs" has a "mod_revision", or "ModRevision" : 1`}, false},
	} {
		t.Run(name, func(t *testing.T) {
			test.files["c/a/export.json"] = smallNodes
			chdirToTempTree(t, test.files)
			found, err := load.Find("c/...")
			for _, capture := range found {
				_, readErr := load.Read(capture)
				err = errors.Join(err, readErr)
			}
			if got := err != nil; got != test.want {
				t.Errorf("the error is %v, want one: %t", err, test.want)
			}
		})
	}
}
