import { useEffect, useRef, useState } from 'react'
import { nodeHeight, nodeWidth, type Laid } from './graphLines'
import type { GraphModel } from './graphModel'
import type { LayoutAnswer, LayoutRequest } from './layout'

// The shape of a run does not change while its steps do, so its layout is made once.
const kept = new Map<string, Laid>()

/** Where each node lies on a page that is so wide; null while that is worked out. */
export const useLayout = (model: GraphModel, widest: number): Laid | null => {
  const shape = JSON.stringify([model.nodes.map(node => node.id), model.edges.map(edge => [edge.from, edge.to]), widest])
  const [, answered] = useState('')
  const worker = useRef<Worker | null>(null)
  useEffect(
    () => () => {
      worker.current?.terminate()
      worker.current = null
    },
    [],
  )
  useEffect(() => {
    const [nodes, edges, width] = JSON.parse(shape) as [string[], [string, string][], number]
    if (width === 0 || kept.has(shape)) return
    if (!worker.current) {
      worker.current = new Worker(new URL('./layout.worker.ts', import.meta.url), { type: 'module' })
      worker.current.onmessage = ({ data: { id, ...laid } }: MessageEvent<LayoutAnswer>) => {
        if (kept.size > 20) kept.clear()
        kept.set(id, laid)
        answered(id)
      }
    }
    const request: LayoutRequest = {
      id: shape,
      nodes,
      edges: edges.map(([from, to]) => ({ from, to })),
      width: nodeWidth,
      height: nodeHeight,
      widest: width,
    }
    worker.current.postMessage(request)
  }, [shape])
  return kept.get(shape) ?? null
}
