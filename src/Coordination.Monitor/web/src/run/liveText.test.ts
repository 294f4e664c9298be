import { expect, test } from 'vitest'
import { mostTexts, noTexts, withEvents, type FeedEvent } from './liveText'

const event = (kind: FeedEvent['kind'], more: Partial<FeedEvent>): FeedEvent => ({
  cursor: '',
  kind,
  runId: 'r',
  stepId: 's',
  name: 'text',
  ...more,
})

test('a gap marks a text until it is replaced', () => {
  const cut = withEvents(noTexts, [event('text', { text: 'a' }), event('text', { text: 'b' }), event('gap', { reason: 'dropped' })])
  expect([...cut.texts.values()]).toMatchObject([{ text: 'ab', gap: 'dropped', replaced: false }])
  const again = withEvents(cut, [event('replaced', { text: 'c' }), event('text', { text: 'd' })])
  expect([...again.texts.values()]).toMatchObject([{ text: 'cd', gap: null, replaced: true }])
})

test('the first texts keep growing when the page is full', () => {
  const many = Array.from({ length: mostTexts + 1 }, (_, index) => event('text', { name: `${index}`, text: 'a' }))
  const now = withEvents(noTexts, [...many, ...many])
  expect([now.texts.size, now.full, [...now.texts.values()][0]?.text]).toEqual([mostTexts, true, 'aa'])
})
