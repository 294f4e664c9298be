// Computes the digests of model calls' bodies. A conversation's next body begins like its last one, so only its end is hashed again.

import { hash } from 'node:crypto'

const CHUNK = 32_768

interface Chunk {
  text: string
  digest: string
}

export class BodyDigests {
  #latest: Chunk[] = []

  of(body: string): string {
    const chunks: Chunk[] = []
    for (let start = 0, end; start < body.length; start = end) {
      // UTF-8 would replace each half of a surrogate pair.
      end = start + CHUNK + (body.codePointAt(start + CHUNK - 1)! > 0xffff ? 1 : 0)
      const [text, known] = [body.slice(start, end), this.#latest[chunks.length]]
      chunks.push({ text, digest: text === known?.text ? known.digest : hash('sha256', text) })
    }
    this.#latest = chunks
    return hash('sha256', chunks.map(chunk => chunk.digest).join(''))
  }
}
