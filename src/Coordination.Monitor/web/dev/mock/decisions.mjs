// What waits for a person, and who was told of it.
import { ago, ahead, ids } from './data.mjs'
import { ballots, effects } from './fleet.mjs'

const none = {
  runId: null,
  runName: null,
  about: null,
  stepId: null,
  agentType: null,
  questionId: null,
  question: null,
  effect: null,
  ballot: null,
}
const question = (i, text, schema, more = {}) => ({
  ...none,
  id: `question:${i}`,
  kind: 'question',
  alike: `question ${text.slice(0, 12)}`,
  since: ago(90 + i * 40),
  until: ahead(3_600 + i * 60),
  runId: ids.voting,
  runName: 'refund',
  about: `TKT-12${40 + i}`,
  stepId: 'refund',
  agentType: 'refund',
  questionId: `q-${i}`,
  question: { text, options: null, askedAt: ago(90 + i * 40), schema },
  ...more,
})
const approve = { type: 'boolean' }
const address = {
  type: 'object',
  properties: {
    street: { type: 'string', description: 'With the number' },
    town: { type: 'string' },
    kind: { enum: ['home', 'office'] },
    parcels: { type: 'integer' },
  },
  required: ['street', 'town'],
}
const answered = new Set()
const all = () => [
  question(0, 'Refund 129 EUR although the parcel is on its way?', approve),
  question(1, 'Refund 17 EUR although the parcel is on its way?', approve),
  question(2, 'Refund 1,290 EUR although the parcel is on its way?', approve),
  ...effects
    .filter(effect => effect.questionId)
    .map(effect => ({
      ...none,
      id: `effect:${effect.questionId}`,
      kind: 'effect',
      alike: `effect ${effect.tool}`,
      since: effect.changedAt,
      until: null,
      runId: effect.runId,
      runName: effect.runName,
      stepId: effect.stepId,
      effect,
    })),
  question(3, 'Where does the parcel go?', address),
  question(4, 'What shall the customer be told?', { type: 'string' }),
  ...ballots
    .filter(ballot => ballot.status === 'people')
    .map(ballot => ({
      ...none,
      id: `ballot:${ballot.ballotId}`,
      kind: 'ballot',
      alike: `ballot ${ballot.policy}`,
      since: ballot.openedAt,
      until: ballot.endsAt,
      runId: ballot.runId,
      ballot,
    })),
]
export const decisions = () => {
  const rows = all().filter(row => !answered.has(row.id))
  return { rows, total: rows.length }
}
/** What was answered is gone a moment later. */
export const decided = request => {
  const target = request.targets?.[0]
  const row = all().find(
    one =>
      (target?.ballot && one.ballot?.ballotId === target.ballot) ||
      (target?.question && (one.questionId === target.question || one.effect?.questionId === target.question)),
  )
  if (row) setTimeout(() => answered.add(row.id), 700)
}
const notice = (i, more) => ({
  id: `0199aaaa-0000-7000-8000-00000000000${i}`,
  receiver: 'on call',
  kind: 'question',
  title: 'refund asks a person',
  href: `/runs/${ids.voting}`,
  number: 0,
  status: 'delivered',
  tries: 1,
  createdAt: ago(60 * i),
  dueAt: null,
  settledAt: ago(60 * i),
  error: null,
  ...more,
})
export const notices = () => ({
  line: ['on call', 'head of support'],
  rows: [
    notice(1, { status: 'waiting', tries: 3, dueAt: ahead(200), settledAt: null, error: 'it answered 503', receiver: 'head of support' }),
    notice(2, { number: 1 }),
    notice(3),
    notice(4, { status: 'undelivered', tries: 31, error: 'no answer within 10 s' }),
  ],
})
const said = (role, text) => [{ role, parts: [{ kind: 'text', text, tool: null }] }]
export const transcript = stepId => ({
  next: null,
  rows: [
    {
      stepId,
      agentType: 'coder',
      status: 'done',
      reason: null,
      detail: null,
      notice: null,
      payloads: [
        { stepId, kind: 'input', body: { ticket: 'TKT-1250', cents: 12900 }, bytes: 36, at: ago(600), seq: 2 },
        { stepId, kind: 'output', body: { answer: 'refund it' }, bytes: 22, at: ago(590), seq: 3 },
      ],
      entries: [
        {
          seq: 1,
          attempt: 1,
          compensating: false,
          tool: null,
          note: null,
          call: {
            number: 1,
            model: 'large-1',
            instructions: 'You answer support tickets.',
            options: 'temperature: 0.2',
            prompt: said('user', 'The parcel never came.'),
            promptNote: null,
            answer: said('assistant', 'Refund it.'),
            answerNote: null,
            finishReason: 'stop',
            outcome: {
              status: 'succeeded',
              code: null,
              detail: null,
              inputTokens: 800,
              outputTokens: 12,
              costMicroUsd: 2580,
              durationMs: 900,
            },
          },
        },
      ],
    },
  ],
})
