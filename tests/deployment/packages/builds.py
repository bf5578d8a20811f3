"""The folder in which all tests compile, so that they share the compiled dependencies."""

import os
from pathlib import Path


class Builds:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        # Cargo's home for clones, with the user's downloads and settings. All tests use the same
        # one, because cargo compiles a dependency again if its path changes.
        (folder / "home").mkdir(parents=True, exist_ok=True)
        home = Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo"))
        for name in ("registry", "config.toml"):
            if (home / name).exists() and not (folder / "home" / name).is_symlink():
                (folder / "home" / name).symlink_to(home / name)
        self.variables = {
            "CARGO_TARGET_DIR": str(folder),
            "CARGO_HOME": str(folder / "home"),
        }
