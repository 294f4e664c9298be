import type { RunSummary } from '../api/types'

/** A run's business scope, for people. A scheduled run's scope has the schedule's id, and its requester has the name. */
export const scopeOf = ({ businessScope, requester }: Pick<RunSummary, 'businessScope' | 'requester'>): string | null =>
  /^schedule\/[0-9a-f]{32}$/.test(businessScope ?? '') && requester.startsWith('schedule/') ? requester : businessScope
