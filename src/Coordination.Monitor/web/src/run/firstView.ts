import type { RunSummary } from '../api/types'

/** Whether a run's address without a view shows the transcript. The timeline of one step is only one bar, but a link may select a part of it. */
export const opensOnTranscript = (
  run: Pick<RunSummary, 'steps' | 'tokens' | 'ownCost'>,
  search: URLSearchParams,
  readsPayloads: boolean,
): boolean =>
  readsPayloads && run.steps === 1 && (run.tokens > 0 || (run.ownCost?.calls ?? 0) > 0) && [...search.keys()].every(key => key === 'at')
