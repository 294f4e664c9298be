import type { OperationParameters, RunDetail, StepView } from '../api/types'

/** The steps that a person can name. Those generated for the several agents of one step are left out. */
export const namedSteps = (steps: readonly StepView[]): StepView[] =>
  steps.filter(step => !steps.some(other => /^(.+)--\d+$/.exec(step.stepId)?.[1] === other.stepId && other.dependsOn.includes(step.stepId)))

/** Whether the run can be run again only from a step. */
export const needsStep = (run: RunDetail | undefined): boolean => run?.run.status === 'completed' || run?.run.status === 'partial'

/** Parses a corrected output, or says why it cannot be sent. */
export const parseOutput = (text: string): { value: unknown; fault?: never } | { value?: never; fault: string } => {
  let isExact = true
  try {
    const value: unknown = JSON.parse(text, (_, member: unknown) => {
      if (typeof member === 'number' && Math.abs(member) > Number.MAX_SAFE_INTEGER) isExact = false
      return member
    })
    return isExact ? { value } : { fault: 'A browser would round a number in this output. Use the command line instead.' }
  } catch (error) {
    return { fault: `This is not JSON: ${(error as Error).message}` }
  }
}

/** What a rerun of this run still needs, or null. An output that cannot be sent is `undefined`. */
export const missingForRerun = (run: RunDetail | undefined, value: OperationParameters): string | null =>
  needsStep(run) && value.fromStep === undefined
    ? 'Choose the step to start from first.'
    : Object.values(value.outputs ?? {}).includes(undefined)
      ? 'Change the output to valid JSON first, or keep the original.'
      : null
