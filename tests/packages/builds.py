"""The folder in which all tests compile, so that the dependencies are compiled only once."""

import os
from pathlib import Path


class Builds:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "dist").mkdir(parents=True, exist_ok=True)
        # Cargo's home for clones, with the user's downloads and settings. All tests use the same
        # one, because cargo compiles a dependency again if its path changes.
        (folder / "home").mkdir(exist_ok=True)
        home = Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo"))
        links = {folder / "home" / name: home / name for name in ("registry", "config.toml")}
        for link, target in (links | {folder / "release": folder / "dist"}).items():
            if target.exists() and not link.is_symlink():
                link.symlink_to(target)
        self.variables = {
            "CARGO_TARGET_DIR": str(folder),
            "CARGO_HOME": str(folder / "home"),
            # The profile of `cargo install` then equals `dist`, whose folder it shares.
            "CARGO_PROFILE_RELEASE_DEBUG": "false",
            "CARGO_PROFILE_RELEASE_STRIP": "true",
        }
