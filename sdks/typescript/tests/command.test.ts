import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { findCommand } from '../src/command.ts'
import { VERSION } from '../src/version.ts'

afterEach(() => vi.unstubAllEnvs())

test('the version begins like that of the gateway', () => {
  const properties = readFileSync(new URL('../../../Directory.Build.props', import.meta.url), 'utf8')

  expect(properties).toContain(`<BaseVersion>${VERSION.split('.', 2).join('.')}</BaseVersion>`)
})

test.each([process.execPath, basename(process.execPath)])('the command is found as %s', name => {
  vi.stubEnv('PATH', dirname(process.execPath)).stubEnv('COORDINATION_BIN', name)

  expect(findCommand()).toBe(process.execPath)
})

test('a missing command says how to get it', () => {
  vi.stubEnv('PATH', '').stubEnv('COORDINATION_BIN', '')

  expect(findCommand).toThrow(/Unpack the archive coordination-\d+\.\d+\.N-SYSTEM/)
})

test('the command is found in a folder that the variable names', () => {
  const folder = mkdtempSync(join(tmpdir(), 'command-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const command = join(folder, process.platform === 'win32' ? 'coordination.exe' : 'coordination')
  writeFileSync(command, '', { mode: 0o755 })
  vi.stubEnv('COORDINATION_BIN', folder)

  expect(findCommand()).toBe(command)
})
