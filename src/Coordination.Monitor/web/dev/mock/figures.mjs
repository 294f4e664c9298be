import { agentTypes } from './data.mjs'

const spans = { hour: [60_000, 60], day: [900_000, 96], week: [7_200_000, 84] }

/** The same at every start: a day's tide with a bad half hour in it. */
const pointOf = (at, place, pointMs, size) => {
  const tide = 1 + Math.sin(place / 9 + size)
  const bad = place % 41 > 34
  const done = Math.round(tide * size * (pointMs / 60_000))
  const worked = Math.round(900 * size * (bad ? 4 : 1) * (1 + tide / 4))
  return {
    at: new Date(at).toISOString(),
    started: done + 1,
    done,
    failed: bad ? Math.ceil(done / 5) : 0,
    waitedP50Ms: done ? Math.round(40 * tide) : null,
    waitedP95Ms: done ? Math.round(240 * tide * (bad ? 8 : 1)) : null,
    workedP50Ms: done ? worked : null,
    workedP95Ms: done ? worked * 3 : null,
    queue: bad ? 12 * size : Math.round(tide),
    tokens: done * 2_100,
    costMicroUsd: done * 6_400,
  }
}
const sum = (points, name) => points.reduce((total, point) => total + point[name], 0)
const most = (points, name) => Math.max(...points.map(point => point[name] ?? 0))
const totalOf = points => ({
  ...points[0],
  ...Object.fromEntries(['started', 'done', 'failed', 'tokens', 'costMicroUsd'].map(name => [name, sum(points, name)])),
  ...Object.fromEntries(['waitedP95Ms', 'workedP95Ms', 'queue'].map(name => [name, most(points, name)])),
})
const pointsOf = (span, size) => {
  const [pointMs, count] = spans[span] ?? spans.hour
  const last = Math.floor(Date.now() / pointMs) * pointMs
  return Array.from({ length: count }, (_, place) => pointOf(last - (count - 1 - place) * pointMs, place, pointMs, size))
}
const since = new Date(Date.now() - 3 * 86_400_000).toISOString()

export const figures = url => {
  const [span, agent] = [url.searchParams.get('span') ?? 'hour', url.searchParams.get('agent')]
  const points = pointsOf(span, agent ? agentTypes.indexOf(agent) + 1 : 9)
  const total = totalOf(points)
  return {
    pointMs: (spans[span] ?? spans.hour)[0],
    since,
    total,
    failures: [
      { reason: 'PROVIDER_LIMIT', count: Math.ceil(total.failed * 0.7) },
      { reason: 'DEADLINE_EXCEEDED', count: Math.floor(total.failed * 0.3) },
    ].filter(cause => cause.count > 0),
    points,
  }
}
export const agentFigures = url => ({
  since,
  rows: agentTypes.slice(0, -1).map((agentType, place) => {
    const points = pointsOf(url.searchParams.get('span') ?? 'hour', place + 1)
    return {
      agentType,
      total: totalOf(points),
      trend: Array.from({ length: 12 }, (_, part) =>
        sum(points.slice((part * points.length) / 12, ((part + 1) * points.length) / 12), 'done'),
      ),
    }
  }),
})

const spent = calls => ({ microUsd: calls * 6_400, tokens: calls * 2_100, calls, unknownCalls: 0, estimatedCalls: 0, isPartial: false })
export const spend = url => {
  const by = url.searchParams.get('by') ?? 'agent'
  const rows = agentTypes.map((type, place) => ({
    key: by === 'agent' ? type : `${by}-${place + 1}`,
    spend: spent((agentTypes.length - place) * 900),
  }))
  return { by, since, total: spent(rows.reduce((calls, row) => calls + row.spend.calls, 0)), rows, rest: spent(0) }
}
export const budgets = () => ({
  rows: agentTypes
    .slice(0, 2)
    .map((type, place) => ({
      id: `agent:${type}/day`,
      mode: 'hold',
      runId: null,
      limitMicroUsd: 20_000_000,
      limitTokens: null,
      spentMicroUsd: 19_900_000 / (place + 1),
      spentTokens: 0,
      unknownCalls: 0,
      periodEndsAt: new Date(Date.now() + 3_600_000).toISOString(),
      heldSteps: place ? 0 : 3,
    })),
})
