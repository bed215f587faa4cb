"""Installs the package in each documented way, outside the checkout. ORDO_URL must name a running member."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import uuid

import h11

PACKAGE = pathlib.Path(__file__).parent.parent
PROGRAM = """
import importlib.resources, sys
sys.path.insert(0, sys.argv[1])
import ordo_client
assert importlib.resources.files(ordo_client).joinpath("py.typed").is_file()
with ordo_client.OrdoClient(sys.argv[2], timeout=100) as client:
    print(client.next_id(sys.argv[3]))
"""


class InstallationTests(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.repository = self.folder / "ordo"
        self.package = self.repository / "clients/python"
        shutil.copytree(PACKAGE, self.package, ignore=shutil.ignore_patterns("__pycache__", "build", "*.egg-info"))

    def run_program(self, *command: object) -> str:
        arguments = [str(argument) for argument in command]
        result = subprocess.run(arguments, cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(0, result.returncode, result.stdout + result.stderr)
        return result.stdout.strip()

    def install_and_call(self, source: object) -> None:
        target = tempfile.mkdtemp(dir=self.folder)
        # The build tools come from the system, so that the test needs no network.
        options = ["--no-index", "--no-deps", "--no-build-isolation", "--no-cache-dir", "--target", target]
        self.run_program(sys.executable, "-m", "pip", "install", *options, source)
        # With -I and -S, Python finds only the standard library, the installed package and its one dependency.
        shutil.copytree(pathlib.Path(h11.__file__).parent, pathlib.Path(target, "h11"))
        program = [sys.executable, "-I", "-S", "-c", PROGRAM, target, os.environ["ORDO_URL"], uuid.uuid4().hex]
        self.assertEqual("1", self.run_program(*program))

    def test_built_archives(self) -> None:
        self.run_program(sys.executable, "-m", "build", "--no-isolation", "--outdir", "archives", self.package)
        for pattern in ["*.whl", "*.tar.gz"]:
            (archive,) = self.folder.glob(f"archives/{pattern}")
            self.install_and_call(archive)

    def test_folder(self) -> None:
        self.install_and_call(self.package)

    def test_git_url(self) -> None:
        git = ["git", "-C", self.repository, "-c", "user.name=test", "-c", "user.email=test@example.com"]
        self.run_program(*git, "init")
        self.run_program(*git, "add", ".")
        self.run_program(*git, "commit", "--no-gpg-sign", "--no-verify", "--message", "Add the package")
        self.install_and_call(f"git+{self.repository.as_uri()}#subdirectory=clients/python")


if __name__ == "__main__":
    unittest.main()
