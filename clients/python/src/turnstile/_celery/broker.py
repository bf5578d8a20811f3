"""The errors of a broker that is asked to keep a deferred Celery task."""

from __future__ import annotations


class CannotKeep(Exception):
    """The broker has not taken a message for later, so the message needs a countdown."""


class Refused(CannotKeep):
    """The broker lacks a feature, or the user lacks a permission. Other messages would fail too."""


class UnknownKombu(Refused):
    """Kombu has changed a private method that keeping a message needs."""
