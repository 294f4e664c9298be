import type { RunComparison, StepDifference } from '../api/types'

const statusOf = (step: StepDifference) => step.fields.find(({ field }) => field === 'status')

/** Lower is more important: a failure in one run, different writes, any other status, and the rest. */
const rankOf = (step: StepDifference): number => {
  const status = statusOf(step)
  if (status?.a === 'failed' || status?.b === 'failed') return 0
  if (step.values?.some(value => value.write && !value.incidental)) return 1
  return status ? 2 : 3
}

export const rankedSteps = (steps: readonly StepDifference[]): StepDifference[] => steps.toSorted((a, b) => rankOf(a) - rankOf(b))

/** If the first difference is an input, no earlier step has caused it. */
export const inputsDiffer = ({ first, steps }: Pick<RunComparison, 'first' | 'steps'>): boolean =>
  steps.some(step => step.stepId === first?.stepId && step.values?.some(value => value.part === 'input' && !value.incidental))

/** The step whose status or writes differ most, if any do. */
export const mainDifference = (steps: readonly StepDifference[]): StepDifference | undefined =>
  rankedSteps(steps).find(step => rankOf(step) < 3)
