import { expect, test } from 'vitest'
import type { StepView } from '../api/types'
import { missingForRerun, namedSteps, parseOutput } from './rerun'

test('the steps of several agents cannot be named', () => {
  const step = (stepId: string, ...dependsOn: string[]) => ({ stepId, dependsOn }) as StepView
  const steps = [step('a--1'), step('a--2'), step('a', 'a--1', 'a--2'), step('b--1', 'a')]
  expect(namedSteps(steps).map(one => one.stepId)).toEqual(['a', 'b--1'])
})

test('an output that is not JSON, or has a number that a browser rounds, is not sent', () => {
  expect(parseOutput('{"id": 9007199254740993}').fault).toContain('round')
  expect(parseOutput('{').fault).toContain('not JSON')
  expect(missingForRerun(undefined, { fromStep: 'b', outputs: { a: parseOutput('{').value } })).toContain('JSON')
  expect(missingForRerun(undefined, { fromStep: 'b', outputs: { a: parseOutput('null').value } })).toBeNull()
})
