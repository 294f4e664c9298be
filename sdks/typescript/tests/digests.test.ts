import { expect, test } from 'vitest'
import { BodyDigests } from '../src/digests.ts'

test("a body's digest covers every character, and does not depend on the bodies before it", () => {
  const digests = new BodyDigests()
  const lengths = [0, 5, 32_766, 32_767, 32_768, 65_535, 100_000]
  const bodies = lengths.flatMap(length => ['', '😀', '😁', '🙂x'].map(end => 'a'.repeat(length) + end))

  const found = bodies.map(body => digests.of(body))

  expect(new Set(found).size).toBe(bodies.length)
  expect(found).toEqual(bodies.map(body => new BodyDigests().of(body)))
})
