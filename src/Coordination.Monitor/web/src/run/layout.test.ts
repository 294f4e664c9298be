import { describe, expect, it } from 'vitest'
import { layOut } from './layout'

describe('the graph of a run', () => {
  const edges = ['triage policy', 'triage fraud', 'policy decide', 'fraud decide', 'decide reply', 'triage reply']
    .map(edge => edge.split(' '))
    .map(([from = '', to = '']) => ({ from, to }))
  const nodes = [...new Set(edges.flatMap(edge => [edge.from, edge.to]))]

  it.each([400, 4_000])('contains an edge that skips steps on a page %d wide', widest => {
    const { routes, size } = layOut({ id: '', nodes, edges, width: 196, height: 46, widest })
    const outside = Object.values(routes)
      .flat()
      .filter(({ x, y }) => x < 4 || y < 4 || x > size.width - 4 || y > size.height - 4)
    expect(outside).toEqual([])
  })
})
