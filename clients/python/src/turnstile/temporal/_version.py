"""The version of Temporal's SDK. Importing this raises ``ImportError`` without a supported one."""

from __future__ import annotations

import re

_OLDEST = (1, 19)
_REMEDY = "install it with: pip install 'temporalio>=1.19,<2'"


def _check_version() -> None:
    rule = f"turnstile.temporal needs temporalio {_OLDEST[0]}.{_OLDEST[1]} or a later 1.x"
    try:
        import temporalio
    except ModuleNotFoundError as error:
        raise ModuleNotFoundError(f"{rule}; {_REMEDY}", name="temporalio") from error
    version = str(getattr(temporalio, "__version__", "unknown"))
    numbers = tuple(int(number) for number in re.findall(r"\d+", version)[:2])
    if not _OLDEST <= numbers < (2,):
        raise ImportError(f"{rule}, but the version is {version}; {_REMEDY}", name="temporalio")


_check_version()
