// Executes an agent against an exported step.

import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Agent } from './agents.ts'
import { milliseconds, requireKnown } from './effects.ts'
import { CoordinationError } from './errors.ts'
import { parse } from './schema.ts'
import { TestGateway, type Tested } from './test-gateway.ts'

export interface ReplayOptions {
  /** The step's id. It is needed only if the agent has several steps in the run. */
  step?: string
  /** Whether the agent starts from the checkpoints that the last attempt found. Default: false. */
  withCheckpoints?: boolean
  /** Limits the real time of the replay, except under a debugger. Default: 60 seconds. */
  timeoutMs?: number
  /** The path of the lock file of MCP servers, none of which is called. */
  mcp?: string
}

/** The result of a replay. */
export interface Replayed<Out> {
  readonly output: Out
  /** The output of the exported step. Reading it throws ReplayError if that step has not completed. */
  readonly recordedOutput: Out
}

/** The step cannot be replayed, or its replay has ended without an output and without an error of the agent. */
export class ReplayError extends CoordinationError {}

/** The replay has made every recorded call, and the recorded step was still waiting. */
export class ReplaySuspended extends ReplayError {}

/** The agent has made a call that the recording lacks, or has left one out. The message shows both values. */
export class ReplayDiverged extends ReplayError {
  /** A tool such as `refund@1`, `model@1` for a model, or the name of a child run or a question. */
  readonly call: string
  /** Where the arguments, prompts or plans first differ. Undefined if the calls differ as a whole. */
  readonly path: string | undefined
  /** The recorded value as JSON, shortened around the difference, or a description in parentheses. */
  readonly recorded: string
  /** The value that today's code has produced, in the same form. */
  readonly actual: string

  constructor(message: string, difference: { call: string; path?: string | null; recorded: string; actual: string }) {
    super(message)
    this.call = difference.call
    this.path = difference.path ?? undefined
    this.recorded = difference.recorded
    this.actual = difference.actual
  }
}

type End =
  | { end: 'returned'; output: unknown; hasRecordedOutput: boolean; recordedOutput: unknown }
  | { end: 'diverged'; message: string; call: string; path: string | null; recorded: string; actual: string }
  | { end: 'suspended' | 'failed'; message: string }

/**
 * Executes today's code against a step in the file of `coordination runs export`, in this process.
 *
 * The recording answers every model call, effect and read, and none is made. It throws ReplayDiverged at the first difference.
 * An error of the agent is thrown as it is, with its stack.
 */
export async function replay<In, Out, Given>(
  agent: Agent<In, Out, Given>,
  file: string | URL,
  options: ReplayOptions = {},
): Promise<Replayed<Out>> {
  if (!agent?.contract) throw new TypeError('Write replay(AGENT, FILE), with an agent that agent() or durable() has made.')
  requireKnown('A replay', options, ['step', 'withCheckpoints', 'timeoutMs', 'mcp'])
  const path = typeof file === 'string' ? resolve(file) : fileURLToPath(file)
  const gateway = new TestGateway([agent], undefined, milliseconds(options.timeoutMs) ?? 60_000, options.mcp)
  let answer: Tested | undefined
  try {
    await gateway.connect()
    answer = await gateway.ask('replay', { file: path, stepId: options.step, withCheckpoints: options.withCheckpoints })
  } finally {
    await gateway.close(answer !== undefined)
  }
  if (answer.error) throw new ReplayError(answer.error.message)
  const end = answer.value as End
  if (end.end === 'diverged') throw new ReplayDiverged(end.message, end)
  if (end.end === 'suspended') throw new ReplaySuspended(end.message)
  if (end.end !== 'returned') throw gateway.thrown ? gateway.thrown.error : new ReplayError(end.message)
  const recordedOutput = () => {
    if (!end.hasRecordedOutput) throw new ReplayError('The exported step has no output, because it has not completed.')
    return parse(agent.contract.output, end.recordedOutput, 'The recorded output')
  }
  // The getter is not enumerable, so that printing or comparing the result does not call it.
  const replayed = { output: parse(agent.contract.output, end.output, 'The output') }
  return Object.defineProperty(replayed, 'recordedOutput', { get: recordedOutput }) as Replayed<Out>
}
