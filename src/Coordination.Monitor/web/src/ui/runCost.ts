import type { RunSummary } from '../api/types'
import { cost, spendText } from './format'

export const ownCost = (run: RunSummary, short = false): string => (run.ownCost ? spendText(run.ownCost, short) : cost(run))
export const totalCost = (run: RunSummary, short = false): string => (run.totalCost ? spendText(run.totalCost, short) : ownCost(run, short))
/** Whether child runs or votes have added to the run's cost. */
export const costsMore = (run: RunSummary): boolean => (run.totalCost?.calls ?? 0) > (run.ownCost?.calls ?? 0)

/** The run's cost for a list of facts: one amount, or two if they differ. */
export const costFacts = (run: RunSummary): (readonly [string, string])[] =>
  costsMore(run)
    ? [
        ['Total cost', totalCost(run)],
        ['Own cost', ownCost(run)],
      ]
    : [[run.ownCost && !run.totalCost ? 'Own cost' : 'Cost', ownCost(run)]]
