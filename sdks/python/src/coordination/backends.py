"""Limits of the services that agents call."""

from dataclasses import KW_ONLY, dataclass

from ._json import JsonObject, members


@dataclass(frozen=True, slots=True)
class Backend:
    """A model provider or another service, with the limits that the gateway enforces for its calls."""

    name: str
    _: KW_ONLY
    max_concurrency: int | None = None
    calls_per_minute: int | None = None
    tokens_per_minute: int | None = None

    def _announcement(self) -> JsonObject:
        return members(
            name=self.name,
            maxConcurrency=self.max_concurrency,
            callsPerMinute=self.calls_per_minute,
            tokensPerMinute=self.tokens_per_minute,
        )
