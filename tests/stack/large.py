"""The images of two large applications, for tests/flows/pretalx and tests/flows/redmine."""

import os
import subprocess
from pathlib import Path

import debian
from images import BASE, PATH, Image, accounts, skeleton
from layers import Entry, of_directory, of_packages
from recipes import from_conda, system

PRETALX = "pretalx[postgres]==2026.2.1"
MAILPIT = "mailpit=1.30.1"
# As the official image does, it migrates at each start.
REDMINE_ENTRY = b'#!/bin/sh\nset -e\nbundle exec rake db:migrate\nrm -f tmp/pids/server.pid\nexec "$@"\n'
REDMINE_DATABASE = b"""production:
  {adapter: postgresql, host: db, database: redmine, username: postgres, password: "<%= ENV['REDMINE_DB_PASSWORD'] %>"}
"""


def redmine() -> Image:
    home = "usr/share/redmine"
    entries = [
        *accounts("www-data", 33, "/tmp"),
        *(Entry(f"{home}/{name}") for name in ("tmp/pids", "log", "files", "plugins")),
        Entry("etc/redmine/default/database.yml", REDMINE_DATABASE),
        Entry("var/lib/redmine/default/config/database.yml", REDMINE_DATABASE),
        Entry(f"{home}/Gemfile.local", b'gem "puma"\n'),
        Entry("entry.sh", REDMINE_ENTRY),
    ]
    config: dict[str, object] = {
        "Env": [f"PATH={PATH}", "LANG=C.UTF-8", "RAILS_ENV=production", "RAILS_LOG_TO_STDOUT=1"],
        "Entrypoint": ["/entry.sh"],
        "Cmd": ["bundle", "exec", "puma", "-p", "3000", "-e", "production"],
        "WorkingDir": f"/{home}",
    }
    return Image(system(debian.with_dependencies(["redmine", "redmine-pgsql", "puma"]), entries), config)


def install_pretalx(root: Path) -> None:
    from_conda(root, "/opt/py", "python=3.13", "pip", "gettext")
    programs = root / "opt/py/bin"
    python = programs / "python3"
    subprocess.run([python, "-m", "pip", "install", "--quiet", "--no-compile", PRETALX, "gunicorn"], check=True)
    for script in ("gunicorn", "celery"):
        (programs / script).write_text((programs / script).read_text().replace(str(root), ""))
    variables = {
        "PATH": f"{programs}:{os.environ['PATH']}",
        "PRETALX_DATA_DIR": str(root.parent / "data"),
        "PRETALX_FILESYSTEM_STATIC": str(root / "public/static"),
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    subprocess.run([python, "-m", "pretalx", "rebuild"], env=os.environ | variables, check=True)
    unused = "/tests?/|idlelib|phonenumbers/(geo|carrier)data"
    # Some packages have files for other versions of Python, which do not compile.
    compile_all = ["-m", "compileall", "-qq", "-s", str(root), "-p", "/", "-x", unused, f"{root}/opt/py/lib/python3.13"]
    subprocess.run([python, *compile_all], check=False)


def pretalx() -> Image:
    layers = system(["netbase", "media-types"], [*accounts("app", 10001, "/tmp"), Entry("data", owner=10001)])
    config: dict[str, object] = {
        "Env": [f"PATH=/opt/py/bin:{PATH}", "LANG=C.UTF-8", "PRETALX_DATA_DIR=/data"],
        "User": "app",
        "WorkingDir": "/data",
    }
    return Image([*layers, of_directory(PRETALX, install_pretalx)], config)


def mailpit() -> Image:
    program = of_directory(MAILPIT, lambda root: from_conda(root, "/opt/mailpit", "--no-deps", MAILPIT))
    return Image([skeleton(), of_packages(BASE, "gzip"), program], {"Entrypoint": ["/opt/mailpit/bin/mailpit"]})


def nginx() -> Image:
    entries = [*accounts("www-data", 33, "/tmp"), *map(Entry, ("data", "var/lib/nginx", "var/log/nginx"))]
    command = ["nginx", "-g", "daemon off;"]
    config: dict[str, object] = {"Env": [f"PATH={PATH}"], "Cmd": command, "StopSignal": "SIGQUIT"}
    return Image(system(["nginx"], entries), config)
