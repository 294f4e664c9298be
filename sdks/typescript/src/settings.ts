// The settings of a child run or a submission. Each means the same as the member of a plan.

/** Limits what a run may spend together with all runs that it causes. */
export interface Budget {
  usd?: number
  tokens?: number
  whenUsedUp?: 'hold' | 'fail' | 'warn'
  strict?: boolean
}

/** The retry policy of a step: exponential backoff with full jitter. */
export interface Retry {
  maxAttempts: number
  baseDelayMs?: number
  maxDelayMs?: number
}

/** The levels and the number of runs below a root run, beyond which a person must approve a child run. */
export interface Calls {
  depth?: number
  runs?: number
}

/** A ballot on a run's exact input. The run starts only if the voters of the policy choose `allow`. */
export interface Decision {
  policy: string
  question: string
  allow: string
  others: readonly string[]
  safeOption?: string
  tier?: string
  flags?: readonly string[]
  evidence?: readonly string[]
}

/** The settings of a run that an agent or a test starts. */
export interface RunSettings {
  /** `{/id}` in a name stands for the input's member `id`. */
  locks?: readonly string[]
  records?: readonly string[]
  holdMs?: number
  budget?: Budget
  deadlineMs?: number
  /** The time that one attempt may take. */
  timeoutMs?: number
  retry?: Retry
  decision?: Decision
}

/** The settings of `ctx.child`. */
export interface ChildSettings extends RunSettings {
  /** Whether the child's agent undoes the completed child run if this run does not complete. */
  compensate?: boolean
  /** Makes the child run the point of no return: once it has completed, nothing is undone. */
  pivot?: boolean
  /** Whether one run is enough, so that a further call with its name gets the same output or failure. */
  once?: boolean
}
