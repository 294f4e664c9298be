import type { GraphEdge } from './graphModel'
import type { LayoutAnswer, Point } from './layout'

export const nodeWidth = 196
export const nodeHeight = 46
export type Laid = Omit<LayoutAnswer, 'id'>

const headLength = 8

/** A smooth line over the points between two nodes. The layout's own ends lie somewhere on their borders; these are in the middle. */
export const routePath = (from: Point, route: readonly Point[], to: Point, down = false): string => {
  const points = [from, ...route.slice(1, -1), to]
  // Level at every point, so that it leaves and enters sideways and passes each gap straight; upright where the graph grows downwards.
  return points.slice(1).reduce((path, point, index) => {
    const before = points[index] ?? from
    if (down) {
      const middle = (before.y + point.y) / 2
      return `${path} C${before.x},${middle} ${point.x},${middle} ${point.x},${point.y}`
    }
    const half = (point.x - before.x) / 2
    return `${path} C${before.x + half},${before.y} ${point.x - half},${point.y} ${point.x},${point.y}`
  }, `M${from.x},${from.y}`)
}

/** All edges as two shapes, however many there are: their lines, and the heads of their arrows. */
export const edgeShapes = (edges: readonly GraphEdge[], { places, routes, down }: Laid): { lines: string; heads: string } => {
  const at = (id: string): Point => places[id] ?? { x: 0, y: 0 }
  const leaves = ({ x, y }: Point): Point =>
    down ? { x: x + nodeWidth / 2, y: y + nodeHeight } : { x: x + nodeWidth, y: y + nodeHeight / 2 }
  const enters = ({ x, y }: Point): Point => (down ? { x: x + nodeWidth / 2, y } : { x, y: y + nodeHeight / 2 })
  const shapes = edges.map(({ from, to }) => {
    const end = enters(at(to))
    const neck = down ? { x: end.x, y: end.y - headLength } : { x: end.x - headLength, y: end.y }
    return {
      line: routePath(leaves(at(from)), routes[`${from} ${to}`] ?? [], neck, down),
      head: down ? `M${end.x},${end.y}l-4,-${headLength}h8z` : `M${end.x},${end.y}l-${headLength},-4v8z`,
    }
  })
  return { lines: shapes.map(shape => shape.line).join(''), heads: shapes.map(shape => shape.head).join('') }
}
