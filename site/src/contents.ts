// Finds what the site holds: every page, and the files and folders that pages link to.
import { posix } from 'node:path'
import { isPage, targetOf, type Target } from './addresses.ts'
import { outlineOf, type Outline } from './markdown.ts'

export class Contents {
  readonly pages = new Map<string, Outline>()
  /** The other files that are linked, or are in a linked folder. */
  readonly files = new Set<string>()
  /** The linked folders and the samples, with all files below them. */
  readonly folders = new Map<string, readonly string[]>()
  readonly brokenLinks: string[] = []
  readonly #paths: ReadonlySet<string>

  constructor(paths: readonly string[], read: (path: string) => string) {
    this.#paths = new Set(paths)
    for (const path of paths.filter(isPage)) this.pages.set(path, outlineOf(read(path)))
    for (const [page, { links }] of this.pages) {
      if (isSample(page)) this.#include(posix.dirname(page))
      for (const { href, line, isImage } of links) {
        const target = targetOf(page, href)
        const fault = target ? this.faultOf(target) : isImage && 'is on another host'
        if (fault) this.brokenLinks.push(`${page}:${line}: ${href} ${fault}`)
        else if (target) this.#include(target.path)
      }
    }
  }

  /** Why a link to the target is broken, if it is. */
  faultOf({ path, anchor }: Target): string | undefined {
    if (!this.#paths.has(path) && this.#below(path).length === 0) return 'does not exist'
    const page = this.pages.get(path)
    const hasAnchor = anchor === '' || (page ? page.anchors.has(anchor) : /^L\d+(-L\d+)?$/.test(anchor))
    return hasAnchor ? undefined : 'has no such anchor'
  }

  /** The pages in docs/, and their anchors. */
  addressesOfManual(): string[] {
    const manual = [...this.pages].filter(([page]) => page.startsWith('docs/'))
    return manual.flatMap(([page, { anchors }]) => [page, ...[...anchors].map(anchor => `${page}#${anchor}`)])
  }

  #below(folder: string): string[] {
    return [...this.#paths].filter(path => path.startsWith(`${folder}/`))
  }

  #include(path: string): void {
    if (!this.#paths.has(path)) {
      const below = this.#below(path)
      this.folders.set(path, below)
      for (const file of below) this.#include(file)
    } else if (!isPage(path)) this.files.add(path)
  }
}

export const isSample = (page: string): boolean => /^samples\/[^/]+\/README\.md$/.test(page)
