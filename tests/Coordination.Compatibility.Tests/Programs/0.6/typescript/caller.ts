// A user's caller of the HTTP API. Its argument is the address of `coordination dev`.

import assert from 'node:assert/strict'
import { ApiError, Client, type RunPage, type Schedule } from 'coordination-agents/client'
import { z } from 'zod'
import { desk, rent } from './agents.ts'

const client = new Client(String(process.argv[2]))

const run = await client.start(rent, { name: 'called' }, { budget: { usd: 1 }, deadlineMs: 3_600_000, retry: { maxAttempts: 2 } })
const { questions, waits } = await run.wait()
assert(questions[0] && waits)
console.log('waiting:', await run.shown('stage', z.string()), ...waits.map(wait => wait.reason))
await run.answer(questions[0], 'Oslo')
console.log('result:', (await run.result()).answer)
const page: RunPage = await client.runs({ agent: rent, status: 'completed', limit: 10 })
console.log('runs:', ...page.runs.map(summary => summary.agent))

await (await client.turn(desk, 'ada', { text: 'hi' }, { id: 'first' })).result()
console.log('history:', ...(await client.history(desk, 'ada')).map(turn => `${turn.number} ${turn.input.text} ${turn.status}`))

await client.schedule(rent, 'leap', { name: 'leap' }, { cron: '30 2 29 2 *', zone: 'UTC', overlap: 'allow' })
const schedule: Schedule = await client.getSchedule(rent, 'leap')
console.log('schedule:', schedule.cron, schedule.overlap, `${schedule.nextTimes[0]?.getUTCDate()}`)
await client.deleteSchedule(rent, 'leap')
await client.getSchedule(rent, 'leap').catch(error => console.log('deleted:', error instanceof ApiError && error.code))
