import { withBase } from 'vitepress'

interface Mermaid {
  initialize(settings: object): void
  render(id: string, source: string): Promise<{ svg: string }>
}

declare const mermaid: Mermaid

let loading: Promise<unknown> | undefined
let drawn = 0

/** Mermaid is large, so only a page with a diagram loads it. */
const load = (): Promise<unknown> =>
  new Promise((onload, onerror) =>
    document.head.append(Object.assign(document.createElement('script'), { src: withBase('/assets/mermaid.js'), onload, onerror })),
  )

export async function drawDiagrams(isDark: boolean): Promise<void> {
  const diagrams = document.querySelectorAll<HTMLElement>('.diagram')
  if (diagrams.length === 0) return
  await Promise.all([(loading ??= load()), document.fonts.ready])
  mermaid.initialize({ startOnLoad: false, theme: isDark ? 'dark' : 'neutral', fontFamily: getComputedStyle(document.body).fontFamily })
  for (const diagram of diagrams) diagram.innerHTML = (await mermaid.render(`diagram-${++drawn}`, diagram.dataset.source ?? '')).svg
}
