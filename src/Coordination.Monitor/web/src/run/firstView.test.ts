import { expect, test } from 'vitest'
import type { Spend } from '../api/types'
import { opensOnTranscript } from './firstView'

const chat = { steps: 1, tokens: 120, ownCost: null }

test('a run of one step with model calls opens on its transcript', () => {
  expect(opensOnTranscript(chat, new URLSearchParams('at=3'), true)).toBe(true)
})

test('so does one whose model reports no usage', () => {
  expect(opensOnTranscript({ steps: 1, tokens: 0, ownCost: { calls: 1 } as Spend }, new URLSearchParams(), true)).toBe(true)
})

test('other runs, links into the timeline and viewers who may not read payloads get the timeline', () => {
  expect(opensOnTranscript({ ...chat, steps: 2 }, new URLSearchParams(), true)).toBe(false)
  expect(opensOnTranscript({ ...chat, tokens: 0 }, new URLSearchParams(), true)).toBe(false)
  expect(opensOnTranscript(chat, new URLSearchParams('calls=one'), true)).toBe(false)
  expect(opensOnTranscript(chat, new URLSearchParams(), false)).toBe(false)
})
