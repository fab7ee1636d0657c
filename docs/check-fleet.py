"""Checks the captures below FLEET on Apache Spark, and writes the rows to RESULTS/spark.ndjson.

The rows are those of `restate-lint check --root FLEET --format ndjson FLEET/...`. The job fails,
and leaves no such file, unless every capture has a row. See guides/checking-many-clusters.md.
"""
import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from pyspark import SparkContext, SparkFiles, StorageLevel

ARCHIVES = (".tar", ".tar.gz", ".tgz", ".tar.zst", ".tzst", ".zip")
CAPTURES_PER_TASK = 250
PASSED, FAILED, NOT_CHECKED = 0, 1, 3


def find_captures(folder):
    """Yields the archives and the folders of exports at or below folder. Exits on anything else."""
    entries = sorted(entry for entry in folder.iterdir() if not entry.name.startswith("."))
    if not entries:
        sys.exit(f"{str(folder)!r} is empty. Export its cluster again, or remove the folder.")
    if any(entry.suffix == ".json" or entry.name == "metadata" for entry in entries):
        yield folder
        return
    for entry in entries:
        if entry.is_dir() and not entry.is_symlink():
            yield from find_captures(entry)
        elif entry.name.endswith(ARCHIVES):
            yield entry
        else:
            sys.exit(f"{str(entry)!r} is neither an archive nor a plain folder. Move it out of the fleet.")


def check(captures, job):
    """Runs restate-lint once on captures, and returns its rows."""
    # The name of a capture depends on the argument, and suppressions match its path. So the task
    # rebuilds the driver's directories, with links to its own captures only, and checks FLEET/...
    with tempfile.TemporaryDirectory() as scratch:

        def mirror(path):
            mirrored = Path(scratch).resolve().joinpath(*path.parts[1:])
            mirrored.parent.mkdir(parents=True, exist_ok=True)
            return mirrored

        config = ["--no-config"]
        if job.config:
            mirror(job.config).write_bytes(job.config_content)
            config = ["--config", mirror(job.config)]
        mirror(job.work_dir).mkdir(exist_ok=True)
        for capture in captures:  # last, so that nothing is written through a link
            capture.lstat()  # fails if this executor does not see the fleet
            mirror(capture).symlink_to(capture)
        program, root = os.path.abspath(SparkFiles.get("restate-lint")), mirror(job.fleet)
        run = subprocess.run(
            [program, "check", *config, "--root", root, "--format", "ndjson", root / "..."],
            cwd=mirror(job.work_dir), env=os.environ | {"GOMAXPROCS": "1"}, capture_output=True)
    errors = run.stderr.decode(errors="replace").replace(scratch, "")
    if run.returncode not in (PASSED, FAILED, NOT_CHECKED):
        raise RuntimeError(f"restate-lint exited with {run.returncode}:\n{errors}")

    rows = run.stdout.splitlines(keepends=True)
    paths = {job.fleet / json.loads(row)["path"] for row in rows}
    reported = paths.union(*(path.parents for path in paths))  # an archive can have several captures
    if missing := [str(capture) for capture in captures if capture not in reported]:
        raise RuntimeError(f"restate-lint found no capture in {missing}\n{errors}")
    return rows


def absolute(name):
    return Path(os.path.abspath(name))


def main():
    parser = argparse.ArgumentParser(prog="spark-submit --files restate-lint check-fleet.py", description=__doc__)
    parser.add_argument("--config", type=absolute, metavar="FILE", help="the configuration for all captures")
    parser.add_argument("fleet", type=absolute, metavar="FLEET", help="a directory that all executors see")
    parser.add_argument("results", type=absolute, metavar="RESULTS", help="a directory of the driver")
    job = parser.parse_args()

    output = job.results / "spark.ndjson"
    output.unlink(missing_ok=True)  # an earlier result must not stand for a failed job
    job.work_dir = Path.cwd()
    job.config_content = job.config and job.config.read_bytes()
    captures = list(find_captures(job.fleet))
    if captures == [job.fleet]:
        sys.exit(f"{str(job.fleet)!r} looks like one export. Move its JSON files into a folder of their own.")

    with SparkContext(appName="restate-lint") as spark:
        tasks = min(len(captures), max(spark.defaultParallelism, len(captures) // CAPTURES_PER_TASK))
        # Each task gets a mix of clusters, and so can reject a suppression that names none of them.
        shares = spark.parallelize([captures[i::tasks] for i in range(tasks)], tasks)
        rows = shares.flatMap(lambda share: check(share, job)).persist(StorageLevel.DISK_ONLY)
        count = rows.count()  # runs the tasks in parallel, which toLocalIterator does not
        job.results.mkdir(parents=True, exist_ok=True)
        partial = output.with_suffix(".partial")
        with partial.open("wb") as file:
            file.writelines(rows.toLocalIterator())
        partial.replace(output)
    print(f"{tasks} tasks checked {len(captures)} archives and folders, and wrote {count} rows to {output}")


if __name__ == "__main__":
    main()
