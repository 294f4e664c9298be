import { ApiError } from '../api/client'
import { submit } from '../api/submit'
import type { OpenDecision, OperationParameters } from '../api/types'
import { requestOf } from './queue'

export interface Refused {
  decision: OpenDecision
  why: string
}

/** Whether the same would be said of every other one, too: then the rest is not tried. */
const concernsAll = (error: unknown): boolean => !(error instanceof ApiError) || error.status !== 409

/**
 * Answers one after the other, each an operation of its own with its line in the audit. What somebody else has answered meanwhile is told and holds up nothing.
 */
export const answerAll = async (
  decisions: readonly OpenDecision[],
  said: OperationParameters,
  reason: string,
  keyOf: (request: unknown) => string,
  told: (decision: OpenDecision) => void,
): Promise<readonly Refused[]> => {
  const refused: Refused[] = []
  for (const decision of decisions) {
    const request = requestOf(decision, said, reason)
    try {
      // In order, and no more at a time than a person could send: others use the desk as well.
      const operation = await submit(request, keyOf(request))
      const failed = operation.items.find(item => item.status === 'failed')
      if (failed) refused.push({ decision, why: failed.detail ?? 'The operation failed.' })
      else told(decision)
    } catch (error) {
      const why =
        error instanceof ApiError
          ? (error.problem.problems?.map(one => one.message).join(' ') ?? error.message)
          : 'The answer could not be sent.'
      refused.push({ decision, why })
      if (concernsAll(error)) return refused
    }
  }
  return refused
}
