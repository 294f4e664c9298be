import { describe, expect, it } from 'vitest'
import type { StepDifference, StepTranscript } from '../api/types'
import { mainDifference, rankedSteps } from './ranking'
import { repeatsIn } from './repeats'

describe('repeated text', () => {
  const history = `${'word '.repeat(60)}pay 100`
  const step = (stepId: string, text: string) => ({ stepId, entries: [], payloads: [{ kind: 'input', body: { text } }] })
  const seen = repeatsIn([step('a', history), step('b', `${history}\nnew`)] as unknown as StepTranscript[])
  it('is shown where it first appears', () => expect(seen(0, 'input')(history)).toBeNull())
  it('is folded up to its new part', () =>
    expect(seen(1, 'input')(`${history}\nnew`)).toEqual({ length: history.length, where: 'the input of a' }))
  it('keeps a changed number whole', () => expect(seen(1, 'input')(`${history}0`)?.length).toBe(history.length - 3))
})
describe('a comparison', () => {
  const steps = [
    { stepId: 'triage', fields: [], values: [{ part: 'input' }] },
    { stepId: 'reply', fields: [{ field: 'status', a: 'done', b: 'skipped' }] },
    { stepId: 'pay', fields: [], values: [{ part: 'effects', write: true }] },
    { stepId: 'verify', fields: [{ field: 'status', a: 'done', b: 'failed' }] },
  ] as unknown as StepDifference[]
  it('ranks failures and writes first', () =>
    expect(rankedSteps(steps).map(step => step.stepId)).toEqual(['verify', 'pay', 'reply', 'triage']))
  it('has no main difference in inputs alone', () => expect(mainDifference(steps.slice(0, 1))).toBeUndefined())
})
