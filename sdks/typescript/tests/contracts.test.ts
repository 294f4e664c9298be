import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { contract } from '../src/contracts.ts'

const folder = mkdtempSync(join(tmpdir(), 'coordination-contracts-'))
afterAll(() => rmSync(folder, { recursive: true }))

function fileWith(content: string | Buffer): string {
  const file = join(folder, 'payments.v3.json')
  writeFileSync(file, content)
  return file
}

test('a file may have a byte order mark and an agent type', () => {
  const file = fileWith('\uFEFF{"name": "payments.v3", "agentType": "payer", "input": {}, "output": {}}')

  expect(contract(file)).toMatchObject({ name: 'payments.v3', agentType: 'payer' })
})

test.each(['little', 'big'])('a file may be in UTF-16 with the %s end first', end => {
  const bytes = Buffer.from('\uFEFF{"name": "płatność.v3", "input": {}, "output": {}}\r\n', 'utf16le')

  expect(contract(fileWith(end === 'big' ? bytes.swap16() : bytes)).name).toBe('płatność.v3')
})

test.each(['{"name": ', '{"name": "a.v1", "agentType": 1, "input": {}, "output": {}}'])('a broken file is named: %s', content => {
  expect(() => contract(fileWith(content))).toThrow('payments.v3.json is not')
})
