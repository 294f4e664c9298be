// The build that a program reports to its gateway.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test } from 'vitest'
import { programBuild } from '../src/build.ts'

const PROGRAM = `import { serve } from '${new URL('../src/index.ts', import.meta.url).href}'\nawait serve([])`

/** Writes a package into a new folder, and returns its entry. */
function deploy(files: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), 'build-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries({ 'package.json': '{}', 'bin/main.mjs': PROGRAM, 'lib/rules.ts': '5', ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return join(folder, 'bin/main.mjs')
}

test('it changes with any code of the package, and not with the folder, data or dependencies', () => {
  const first = programBuild(deploy())

  expect(first).toMatch(/^code-[0-9a-f]{12}$/)
  expect(programBuild(deploy({ 'runs.db': 'data', 'node_modules/a/index.js': '1', '.cache/a.js': '1' }))).toBe(first)
  expect(programBuild(deploy({ 'lib/rules.ts': '6' }))).not.toBe(first)
})

test('it does not depend on line ends', () => {
  expect(programBuild(deploy({ 'lib/rules.ts': '5\r\n' }))).toBe(programBuild(deploy({ 'lib/rules.ts': '5\n' })))
})

test.each(['', 'shop:1.4'])('the hello has the stated build "%s", or else the digest', async stated => {
  const gateway = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void gateway.close())
  await once(gateway, 'listening')
  const [entry, address] = [deploy(), `127.0.0.1:${(gateway.address() as AddressInfo).port}`]
  const env = { COORDINATION_GATEWAY: address, COORDINATION_GATEWAY_TOKEN: 'token', COORDINATION_BUILD: stated }
  const program = spawn(process.execPath, [entry], { env })
  onTestFinished(() => void program.kill('SIGKILL'))

  const [socket] = (await once(gateway, 'connection')) as [Socket]
  const [hello] = (await once(createInterface(socket.on('error', () => {})), 'line')) as [string]

  expect(JSON.parse(hello).build).toBe(stated || programBuild(entry))
})
