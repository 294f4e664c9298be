import type { Descendant } from '../api/types'

export interface Nested {
  row: Descendant
  /** 1 for a child run. */ depth: number
  /** Its child runs that the server has left out. */ unlisted: number
}

/** The runs below one step, each followed by its own. */
export const nested = (rows: readonly Descendant[], runId: string, step: string): Nested[] => {
  const below = (parent: string) => rows.filter(row => row.parentRunId === parent)
  const walk = (row: Descendant, depth: number): Nested[] => {
    const children = below(row.run.runId)
    return [{ row, depth, unlisted: row.children - children.length }, ...children.flatMap(child => walk(child, depth + 1))]
  }
  return below(runId)
    .filter(row => row.run.stepId === step)
    .flatMap(row => walk(row, 1))
}
