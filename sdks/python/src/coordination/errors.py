"""The exceptions that agents raise and catch."""

from datetime import timedelta
from uuid import UUID


class CoordinationError(Exception):
    """The base of the SDK's exceptions."""


class GatewayError(CoordinationError):
    """The program cannot reach its gateway, or the gateway has refused it."""


class Failure(CoordinationError):
    """A failure with a reason code. If the agent does not catch it, it ends the step's attempt."""

    ref: int | None = None
    """Identifies a failure that the gateway has delivered, so that it can throw the original again."""

    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.code = code


class PermanentFailure(Failure):
    """Raise it if a retry cannot help. In an effect's function, it also says that the effect has not happened."""


class TransientFailure(Failure):
    """Raise it if a retry may help."""

    def __init__(self, message: str, code: str | None = None, retry_after: timedelta | float | None = None) -> None:
        super().__init__(message, code)
        self.retry_after = retry_after


class InvalidRequest(Failure):
    """The gateway has refused the arguments of a call of the context."""


class EffectFailure(Failure):
    """An effect, a read or a model call has failed, and the gateway has made all the retries that it may."""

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
    """A child run has ended without completing."""

    def __init__(
        self, message: str, code: str | None = None, *, run_id: UUID | None = None, status: str | None = None
    ) -> None:
        super().__init__(message, code)
        self.run_id = run_id
        self.status = status
