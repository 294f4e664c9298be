/** The base of the SDK's errors. */
export class CoordinationError extends Error {
  override name = this.constructor.name
}

/** The program cannot reach its gateway, or the gateway has refused it. */
export class GatewayError extends CoordinationError {}

/** The limit of `ctx.timeout` has passed. */
export class TimeoutError extends CoordinationError {}

/** Rejects what a suspended execution still awaits. It is no error: the step waits, and another execution will continue it. */
export class Suspended extends Error {
  // Clients and frameworks end quietly at an error of this name.
  override name = 'AbortError'
}

export interface FailureOptions extends ErrorOptions {
  /** One of the product's reason codes. The engine replaces any other. */
  code?: string
}

/** Ends the step's attempt, unless the agent catches it. The message reaches the run, so it must have no secrets. */
export class Failure extends CoordinationError {
  readonly code: string | undefined
  /** Identifies a failure that the gateway has delivered, so that it can throw the original again. */
  ref: number | undefined

  constructor(message: string, options: FailureOptions = {}) {
    super(message, options)
    this.code = options.code
  }
}

/** Throw it if a retry cannot help, in an agent or in the function of a call. */
export class PermanentFailure extends Failure {}

/** Throw it if a retry may help. The engine waits for at least `retryAfterMs`. */
export class TransientFailure extends Failure {
  readonly retryAfterMs: number | undefined

  constructor(message: string, options: FailureOptions & { retryAfterMs?: number } = {}) {
    super(message, options)
    this.retryAfterMs = options.retryAfterMs
  }
}

/** The gateway has refused the arguments of a call of the context. */
export class InvalidRequest extends Failure {}

/**
 * An effect, a read or a model call has failed, and the gateway has made all the retries that it may. Under the defaults 0.6
 * it is also an instance of the class that the call's function has thrown, with its message and members.
 */
export class EffectFailure extends Failure {
  readonly tool: string
  readonly retryable: boolean
  readonly retryAfterMs: number | undefined
  readonly detail: string | undefined
  readonly providerCode: string | undefined

  constructor(
    message: string,
    options: FailureOptions & { tool?: string; retryable?: boolean; retryAfterMs?: number; detail?: string; providerCode?: string } = {},
  ) {
    super(message, options)
    this.tool = options.tool ?? ''
    this.retryable = options.retryable ?? false
    this.retryAfterMs = options.retryAfterMs
    this.detail = options.detail
    this.providerCode = options.providerCode
  }
}

/** A child run has ended without completing. */
export class ChildRunFailure extends Failure {
  readonly runId: string | undefined
  readonly status: string | undefined
  /** Under the defaults 0.7, its acts that stand or are in doubt. */
  readonly standingActs: readonly string[]

  constructor(message: string, options: FailureOptions & { runId?: string; status?: string; standingActs?: readonly string[] } = {}) {
    super(message, options)
    this.runId = options.runId
    this.status = options.status
    this.standingActs = options.standingActs ?? []
  }
}
