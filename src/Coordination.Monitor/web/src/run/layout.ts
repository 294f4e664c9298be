import { Graph, layout } from '@dagrejs/dagre'

export interface LayoutRequest {
  id: string
  nodes: readonly string[]
  edges: readonly { from: string; to: string }[]
  width: number
  height: number
  /** Wider than this the graph does not fit into the page. */ widest: number
}
export interface LayoutAnswer {
  id: string
  places: Record<string, Point>
  /** Where each edge goes, so that it passes between the nodes; by `from to`. */ routes: Record<string, readonly Point[]>
  /** It grows downwards, not to the right. */ down: boolean
  size: { width: number; height: number }
}
export interface Point {
  x: number
  y: number
}

const margin = 16

const lay = ({ nodes, edges, width, height }: LayoutRequest, down: boolean): Graph => {
  const graph = new Graph()
  graph.setGraph({ rankdir: down ? 'TB' : 'LR', nodesep: 18, ranksep: down ? 30 : 56, marginx: margin, marginy: margin })
  graph.setDefaultEdgeLabel(() => ({}))
  for (const node of nodes) graph.setNode(node, { width, height })
  for (const edge of edges) graph.setEdge(edge.from, edge.to)
  layout(graph)
  return graph
}
const sizeOf = (graph: Graph): { width: number; height: number } => {
  const { width = 0, height = 0 } = graph.graph() as { width?: number; height?: number }
  return { width, height }
}

export const layOut = (request: LayoutRequest): LayoutAnswer => {
  const { id, nodes, edges, width, height, widest } = request
  const across = lay(request, false)
  // A chain of more than a few steps is wider than a page: below each other they can be read.
  const upright = sizeOf(across).width > widest && nodes.length <= 100 ? lay(request, true) : null
  const down = upright !== null && sizeOf(upright).width <= Math.max(widest, sizeOf(across).width / 2)
  const graph = down ? upright : across
  const drawn = edges.map(edge => [`${edge.from} ${edge.to}`, (graph.edge(edge.from, edge.to) as { points: Point[] }).points] as const)
  // dagre sizes the graph by its nodes. An edge that passes beside all of them lies outside that size.
  const points = drawn.flatMap(([, route]) => route)
  const left = points.reduce((least, { x }) => Math.min(least, x - margin), 0)
  const top = points.reduce((least, { y }) => Math.min(least, y - margin), 0)
  const right = points.reduce((most, { x }) => Math.max(most, x + margin), sizeOf(graph).width)
  const bottom = points.reduce((most, { y }) => Math.max(most, y + margin), sizeOf(graph).height)
  const places: LayoutAnswer['places'] = {}
  for (const node of nodes) {
    const place = graph.node(node) as Point
    places[node] = { x: place.x - width / 2 - left, y: place.y - height / 2 - top }
  }
  const routes = Object.fromEntries(drawn.map(([key, route]) => [key, route.map(({ x, y }) => ({ x: x - left, y: y - top }))]))
  return { id, places, routes, down, size: { width: right - left, height: bottom - top } }
}
