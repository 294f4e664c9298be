// The workloads on DBOS. Each call is a step, and a workflow waits for an approval in memory.

import { DBOS } from '@dbos-inc/dbos-sdk'
import pg from 'pg'
import { code, cut, direct, reply, takeJobs, type Coding, type Line, type Piece } from './work.ts'

const WAIT_SECONDS = 600
const database = process.env.BENCH_DATABASE
const pool = new pg.Pool({ connectionString: database })
await pool.query('create table message (id bigserial, conversation text, body json, primary key (conversation, id))')

const coder = DBOS.registerWorkflow(
  async (job: Coding) => {
    const tool = (name: string, piece: Piece) => DBOS.runStep(() => cut(piece), { name })
    const patch = async (piece: Piece) => {
      if (job.approves) {
        await DBOS.setEvent(`question-${piece.call}`, piece)
        if (!(await DBOS.recv('approval', WAIT_SECONDS))) throw new Error(`Call ${piece.call} was not approved.`)
      }
      return tool('apply_patch', piece)
    }
    await code(job, {
      ask: request => DBOS.runStep(() => direct.chat.completions.create(request), { name: 'model' }),
      tools: { read_file: piece => tool('read_file', piece), apply_patch: patch },
    })
  },
  { name: 'coder' },
)

// DBOS has no conversations, so the history is a table of the application.
const chat = DBOS.registerWorkflow(
  async ({ conversation, text }: Line) => {
    const question = { role: 'user', content: text } as const
    const ask = async () => {
      const { rows } = await pool.query('select body from message where conversation = $1 order by id', [conversation])
      return reply(direct, [...rows.map(row => row.body), question])
    }
    const answer = await DBOS.runStep(ask, { name: 'model' })
    const save = async () => {
      await pool.query('insert into message (conversation, body) values ($1, $2), ($1, $3)', [conversation, question, answer])
    }
    await DBOS.runStep(save, { name: 'save' })
  },
  { name: 'chat' },
)

DBOS.setConfig({ name: 'workloads', systemDatabaseUrl: database, logLevel: 'error', runAdminServer: false })
await DBOS.launch()
await takeJobs(async job => {
  const run = await DBOS.startWorkflow(coder)(job)
  for (const call of job.approves ? JSON.parse(job.task).patches : []) {
    await DBOS.getEvent(run.workflowID, `question-${call}`, WAIT_SECONDS)
    await DBOS.send(run.workflowID, true, 'approval')
  }
  await run.getResult()
}, chat)
