package evidence_test

import (
	"testing"

	"restate-lint/snapshots/evidence"
)

func TestFirstStrayLine(t *testing.T) {
	const debianPrompt = "\x1b[?2004h\x1b]0;ops@box: ~\a\x1b[01;32mops@box\x1b[00m:\x1b[01;34m~\x1b[00m$ "
	for name, test := range map[string]struct{ output, want string }{
		"nothing":            {"\r\n\x1b[0m\n", ""},
		"JSON":               {"{\n\"error\": \"failed\"}\n[\n1\n] null {}\n", ""},
		"prompts":            {"me@n1:~$ exit\n[me@n1 ~]$ \nbash-5.1#", ""},
		"other shells":       {"/ # \n# \nme@mac ~ % exit\n(venv) me@h:~$ \nI have no name!@n1:/$ \nPS C:\\a> \nC:\\a>", ""},
		"Debian's prompt":    {debianPrompt + "exit\r\n" + debianPrompt, ""},
		"Git Bash's prompt":  {"\x1b]0;MINGW64:/c/ops\a\n\x1b[32mme@pc \x1b[35mMINGW64 \x1b[33m/c/my ops\x1b[36m (main)\x1b[0m\r\n$ ", ""},
		"other upper lines":  {"(venv)\nJane Doe@pc MINGW64 ~\n$ \nme@pc ~\n$ \n┌──(me㉿kali)-[~]\n└─$ ", ""},
		"oh-my-zsh's prompt": {"➜  work git:(main) ✗ \n➜  ~ ", ""},
		"commands":           {"$ cd /tmp\n$ kubectl exec n1 -- restatectl metadata get -k x\n$ A=1\n$ clear\n", ""},
		"summary of a query": {"3 rows. Query took 9ms\n", ""},
		"end of ssh":         {"logout\r\nConnection to n1 closed.\r\nShared connection to n1 closed.\r\n", ""},
		"end of kubectl run": {`pod "failed-export" deleted from default namespace`, ""},
		"end of ECS Exec":    {"\r\nCannot perform start session: EOF\n\nExiting session with sessionId: ecs-0a.\n", ""},

		"restatectl":           {"\x1b[0m\x1b[1m\x1b[31mError: transport\x1b[0m\n", "Error: transport"},
		"no known word":        {"Killed\n", "Killed"},
		"another language":     {"Verbindung abgelehnt\n", "Verbindung abgelehnt"},
		"exit code":            {"137\n", "137"},
		"after JSON":           {`{"level":"warn"}` + "\nno leader\n", "no leader"},
		"after a prompt":       {"$ restatectl metadata get\nno leader\n", "no leader"},
		"behind a prompt":      {"root@h:~# Error: refused\n", "root@h:~# Error: refused"},
		"behind Debian's":      {debianPrompt + "Error: refused\n", "ops@box:~$ Error: refused"},
		"behind Git Bash's":    {"me@pc MINGW64 ~\n$ Error: refused\n", "$ Error: refused"},
		"lower case":           {"me@h:~$ command terminated with exit code 1\n", "me@h:~$ command terminated with exit code 1"},
		"tool behind prompt":   {"$ exec /bin/restatectl: exec format error\n", "$ exec /bin/restatectl: exec format error"},
		"behind oh-my-zsh's":   {"➜  work git:(main) ✗ Error: refused\n", "➜  work git:(main) ✗ Error: refused"},
		"like Cygwin's prompt": {"no access for me@pc /etc/restate\n", "no access for me@pc /etc/restate"},
		"shell behind prompt":  {"$ sh: restatectl: not found\n", "$ sh: restatectl: not found"},
		"HTML":                 {"<html>502</html>\n", "<html>502</html>"},
		"percentage":           {"Error: the disk is at 100%\n", "Error: the disk is at 100%"},
		"after a closing line": {"Connection to n1 closed.\nno leader\n", "no leader"},
		"like a closing line":  {"Connection to n1 closed by remote host.\n", "Connection to n1 closed by remote host."},
		"ECS Exec fails":       {"Cannot perform start session: timeout\n", "Cannot perform start session: timeout"},
		"cut-off JSON":         {"{\n\"vers", "{"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := evidence.FirstStrayLine([]byte(test.output)); got != test.want {
				t.Errorf("FirstStrayLine(%q) = %q, want %q", test.output, got, test.want)
			}
		})
	}
}
