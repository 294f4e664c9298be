import { ago } from './data.mjs'

const period = url => ({
  since: ago(Number(url.searchParams.get('days') ?? 7) * 86_400),
  completeSince: ago(90 * 86_400),
  countedUntil: ago(3),
  caveat: null,
})
const item = (kind, name, owners, effectClasses, declaredBy, calledBy, uses, ...findings) => ({
  kind,
  name,
  owners,
  effectClasses,
  declaredBy,
  calledBy,
  uses,
  lastUsedAt: uses > 0 ? ago(400_000 / uses) : null,
  findings,
  isOrphan: findings.includes('no-owner') || findings.includes('unused'),
})
const items = [
  item('agent', 'coder', ['platform'], [], [], [], 5_210),
  item('agent', 'translator', [], [], [], [], 0, 'no-owner', 'unused'),
  item('server', 'mail', ['workplace'], [], ['planner'], ['planner', 'coder'], 420, 'undeclared'),
  item('tool', 'mcp:mail/send_message', ['workplace'], ['irreversible'], ['planner'], ['planner', 'coder'], 420, 'undeclared'),
  item('tool', 'mcp:mail/delete_folder', ['workplace'], ['idempotent'], ['planner'], [], 0, 'not-called'),
  item('tool', 'merge', ['platform'], ['irreversible', 'keyed'], ['coder'], ['coder'], 96, 'class-differs'),
  item('model', 'large', ['platform', 'research'], [], [], ['coder', 'critic', 'planner'], 18_400),
]

export const registry = url => {
  const [kind, orphans] = [url.searchParams.get('kind'), url.searchParams.has('orphans')]
  return { period: period(url), rows: items.filter(row => (!kind || row.kind === kind) && (!orphans || row.isOrphan)), isTruncated: false }
}

export const users = url => {
  const rows = [
    { runName: 'merge patch', requester: 'ci', tenant: 'default', agentType: 'coder', startedBy: null, uses: 390, lastUsedAt: ago(40) },
    { runName: 'research', requester: 'ana', tenant: 'acme', agentType: 'coder', startedBy: 'planner', uses: 28, lastUsedAt: ago(90_000) },
    { runName: null, requester: null, tenant: 'acme', agentType: 'coder', startedBy: null, uses: 2, lastUsedAt: ago(400_000) },
  ]
  return {
    kind: url.searchParams.get('kind'),
    name: url.searchParams.get('name'),
    period: period(url),
    uses: 420,
    rows,
    isTruncated: false,
  }
}
