"""The exceptions that agents raise and catch."""

from datetime import timedelta
from uuid import UUID


class CoordinationError(Exception):
    """The base of the SDK's exceptions."""


class GatewayError(CoordinationError):
    """The program cannot reach its gateway, or the gateway has refused it."""


class Failure(CoordinationError):
    """Ends the step's attempt, unless the agent catches it.

    The message reaches the run, so it must have no secrets. The code is one of the product's reason codes, and the
    engine replaces any other.
    """

    ref: int | None = None
    """Identifies a failure that the gateway has delivered, so that it can throw the original again."""

    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.code = code


class PermanentFailure(Failure):
    """Raise it if a retry cannot help, in an agent or in the function of a call."""


class TransientFailure(Failure):
    """Raise it if a retry may help. The engine waits for at least `retry_after`."""

    def __init__(self, message: str, code: str | None = None, retry_after: timedelta | float | None = None) -> None:
        super().__init__(message, code)
        self.retry_after = retry_after


class InvalidRequest(Failure):
    """The gateway has refused the arguments of a call of the context."""


class EffectFailure(Failure):
    """An effect, a read or a model call has failed, and the gateway has made all the retries that it may.

    Under the defaults 0.6 it is also an instance of the class that the call's function has raised, with its attributes.
    """

    def __init__(
        self,
        message: str,
        code: str | None = None,
        *,
        tool: str = "",
        retryable: bool = False,
        retry_after: timedelta | None = None,
        detail: str | None = None,
        provider_code: str | None = None,
    ) -> None:
        super().__init__(message, code)
        self.tool = tool
        self.retryable = retryable
        self.retry_after = retry_after
        self.detail = detail
        self.provider_code = provider_code


class ChildRunFailure(Failure):
    """A child run has ended without completing.

    Under the defaults 0.7, `standing_acts` names its acts that stand or are in doubt.
    """

    def __init__(
        self,
        message: str,
        code: str | None = None,
        *,
        run_id: UUID | None = None,
        status: str | None = None,
        standing_acts: tuple[str, ...] = (),
    ) -> None:
        super().__init__(message, code)
        self.run_id = run_id
        self.status = status
        self.standing_acts = standing_acts
