import { ago, ahead } from './data.mjs'

const limits = { concurrency: 40, callsPerMinute: null, tokensPerMinute: 2_000_000, slowAfterMs: 30_000, weights: { payments: 3 } }
const backend = (name, team, state, more) => ({
  name,
  team,
  state,
  limits,
  setBy: 'ana',
  learnedLimit: null,
  pausedUntil: null,
  processes: 3,
  inFlight: 12,
  waiting: 0,
  recentCalls: 840,
  errorRate: 0.002,
  refusalRate: 0,
  rejectionRate: null,
  openBreakers: [],
  versions: [{ model: 'large', version: 'large-2026-11-04', since: ago(90_000), previous: null }],
  ...more,
})
const breaker = (signal, agentType, description) => [{ signal, agentType, openedAt: ago(95), openUntil: ahead(20), description }]

export const backends = () => [
  backend('model:llm.example.org/v1/small', null, 'limited', {
    limits: null,
    setBy: null,
    learnedLimit: 18,
    waiting: 212,
    refusalRate: 0.03,
  }),
  backend('primary', 'payments', 'open', {
    inFlight: 0,
    waiting: 48,
    errorRate: 0.82,
    openBreakers: breaker('errors', null, 'Calls fail. They use their fallback or wait until probes succeed.'),
  }),
  backend('primary', 'research', 'degraded', {
    rejectionRate: 0.64,
    openBreakers: breaker(
      'quality',
      'critic',
      'Answers to critic fail their check. Its checked calls that have a fallback use it. All other calls go on.',
    ),
    versions: [{ model: 'large', version: 'large-2026-12-20', since: ago(400), previous: 'large-2026-11-04' }],
  }),
  backend('search', 'research', 'paused', { inFlight: 0, pausedUntil: ahead(40), refusalRate: 0.4, versions: [] }),
  backend('secondary', 'payments', 'ok', {
    limits: { ...limits, concurrency: null, tokensPerMinute: null, slowAfterMs: null, weights: {} },
  }),
]
