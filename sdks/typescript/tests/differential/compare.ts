// Runs generated applications directly and as durable agents, and compares the provider's requests, the tools' calls and the replies.
// COORDINATION_PROGRAMS raises their number, and COORDINATION_SEED names the first.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { Client } from '../../src/client.ts'
import { findCommand } from '../../src/command.ts'
import type { DurableOutput } from '../../src/ai.ts'
import { TestHost } from '../../src/testing.ts'
import { isApproved, planOf, type Framework } from './application.ts'
import { dice, startProvider, type Json } from './provider.ts'

const COUNT = Number(process.env.COORDINATION_PROGRAMS || 4)
const FIRST = Number(process.env.COORDINATION_SEED || 1)
export const TIMEOUT_MS = 120_000 + 10_000 * COUNT

const seedsOf = (count: number) => Array.from({ length: count }, (_, index) => FIRST + index)
const promptsOf = (seed: number) => planOf(seed, { log() {} }).prompts

type Provider = Awaited<ReturnType<typeof startProvider>>

async function runDirectly(framework: Framework, seeds: number[], provider: Provider) {
  const runs = []
  for (const seed of seeds) {
    const calls: string[] = []
    const application = framework(seed, { url: provider.url, log: call => calls.push(call) })
    const replies = await application.direct()
    runs.push({ seed, application, replies, exchanges: provider.exchanges.splice(0), calls: calls.splice(0), laterCalls: calls })
  }
  return runs
}

/** The gateway asks for the usage of a stream. */
function asSent({ stream_options: _, ...request }: Json): Json {
  return request
}

/** A script gives its calls and messages ids and indexes of its own, which a framework sends back. */
function withoutIds(request: Json): Json {
  const isScripts = (name: string) => ['id', 'call_id', 'tool_call_id', 'index'].includes(name)
  return JSON.parse(JSON.stringify(asSent(request), (name, value) => (isScripts(name) && typeof value !== 'object' ? undefined : value)))
}

/** A test host calls no provider, so its script has the answers that the provider has given to the direct run. */
export async function compareWithSuspensions(framework: Framework): Promise<void> {
  using provider = await startProvider()
  const runs = await runDirectly(framework, seedsOf(COUNT), provider)
  const ports = runs.map(({ seed, application }) => application.port({ backend: `b${seed}` }))
  const scripts = runs.map(({ seed, exchanges }) => [
    `b${seed}`,
    exchanges.map(({ answer }) => [...(answer.text ? [answer.text] : []), ...answer.calls.map(({ id: _, ...call }) => call)]),
  ])
  await using host = await TestHost.start(ports, { models: Object.fromEntries(scripts), suspendAtEveryCall: true })

  for (const [index, { seed, replies, exchanges, calls, laterCalls }] of runs.entries()) {
    const repeatable = calls.findIndex(call => / (seat|pay) /.test(call))
    const when = dice(seed)(2) === 0 ? 'before' : 'after'
    if (repeatable >= 0) await host.crashAt(calls[repeatable]!.split(' ')[1]!, when)
    const texts = []
    for (const prompt of promptsOf(seed)) {
      const run = await host.turn(ports[index]!, `c${seed}`, { prompt })
      for (let open; (open = await host.questions(run)).length > 0;) {
        expect(open[0]!.id, `seed ${seed}: ${open[0]!.text}`).toMatch(/^approval:/)
        await host.answer(run, open[0]!.id, isApproved(open[0]!.subject))
      }
      texts.push((await host.runToEnd(run)).text)
      expect(await host.warnings(run), `seed ${seed}`).toEqual([])
    }

    expect((await host.modelRequests(`b${seed}`)).map(withoutIds), `seed ${seed}`).toEqual(
      exchanges.map(({ request }) => withoutIds(request)),
    )
    expect(laterCalls, `seed ${seed}`).toEqual(
      repeatable >= 0 && when === 'after' ? calls.toSpliced(repeatable, 0, calls[repeatable]!) : calls,
    )
    expect(texts, `seed ${seed}`).toEqual(replies)
  }
  expect(provider.exchanges).toEqual([])
}

/** The worker is a process of its own, and the gateway finds the provider by the address of the application's client. */
export async function compareWithKills(framework: Framework, module: URL): Promise<void> {
  using provider = await startProvider()
  const seeds = seedsOf(COUNT)
  const runs = await runDirectly(framework, seeds, provider)
  // One kill for every other application, before a prompt that follows a result.
  const kills = runs.flatMap(({ seed, exchanges }, index) => {
    const earlier = runs.slice(0, index).reduce((sum, run) => sum + run.exchanges.length, 0)
    return index % 2 === 0 ? [earlier + 1 + dice(seed)(exchanges.length)] : []
  })
  const cwd = mkdtempSync(join(tmpdir(), 'adapters-'))
  for (const [file, text] of Object.entries({ kills: JSON.stringify(kills), calls: '', killed: '' })) writeFileSync(join(cwd, file), text)
  const program = [process.execPath, fileURLToPath(new URL('worker.ts', import.meta.url)), module.href, provider.url, ...seeds.map(String)]
  const client = new Client(await startDev(cwd, program, provider.url))

  for (const { seed, replies, exchanges, calls } of runs) {
    const texts = []
    for (const prompt of promptsOf(seed)) {
      const run = await client.turn(`app${seed}`, 'chat', { prompt })
      for (let open; (open = (await run.wait()).questions).length > 0;) await run.answer(open[0]!, isApproved(open[0]!.subject))
      texts.push(((await run.result()) as DurableOutput).text)
    }

    expect(
      provider.exchanges.splice(0).map(({ request }) => asSent(request)),
      `seed ${seed}`,
    ).toEqual(exchanges.map(({ request }) => asSent(request)))
    expect(
      readFileSync(join(cwd, 'calls'), 'utf8')
        .split('\n')
        .filter(call => call.startsWith(`${seed} `)),
      `seed ${seed}`,
    ).toEqual(calls)
    expect(texts, `seed ${seed}`).toEqual(replies)
  }
  expect(readFileSync(join(cwd, 'killed')).length).toBeGreaterThanOrEqual(kills.length / 2)
}

function startDev(cwd: string, program: string[], providerUrl: string): Promise<string> {
  const env = { ...process.env, COORDINATION_MODEL_LOCAL_URL: providerUrl }
  const dev = spawn(findCommand(), ['dev', '--port', '0', '--', ...program], { cwd, env })
  let log = ''
  dev.stderr.on('data', text => (log += text))
  onTestFailed(() => console.error(log.slice(-4000)))
  const closed = once(dev, 'close')
  onTestFinished(async () => {
    dev.kill()
    await closed
    rmSync(cwd, { recursive: true })
  })
  return new Promise((resolve, reject) => {
    createInterface(dev.stdout).on('line', line => line.includes('API:') && resolve(line.replace('API:', '').trim()))
    closed.then(() => reject(new Error('The command has ended without an address.')), reject)
  })
}
