import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { generate, typesFile } from './types.mjs'

it('finds types.ts up to date with the OpenAPI document', () => {
  expect(readFileSync(typesFile, 'utf8').replaceAll('\r\n', '\n'), 'Run `npm run types`').toBe(generate())
})

it.each(['Run.missing', 'Run.steps'])('rejects a refinement of %s, which is not a string member', key => {
  const document = { paths: {}, components: { schemas: { Run: { properties: { steps: { type: ['integer', 'string'] } } } } } }
  expect(() => generate(document, `  '${key}': 'a' | 'b'`)).toThrow(key)
})
