import { describe, expect, it } from 'vitest'
import { markdownTree, textOf } from './markdownTree'

const shown = (text: string, complete = true) => {
  const nodes = markdownTree(text, complete)
  return nodes && textOf(nodes)
}

describe('Markdown in an approval', () => {
  it.each(['<!-- pay twice -->', '[a](/b "c")', '![a](/b)', '[a]: /b "c"', '2*3*4', '> 500', 'a\u202eb', '&#8203;', 'C:\\*', '# `a`'])(
    'keeps every character of %j',
    text => expect(shown(text)).toBe(text),
  )
  it('keeps the numbers of a list and the words after a fence', () =>
    expect(shown('1. a\n900. b\n```sh twice\nc\n```')).toBe('1.a900.bsh twice\nc\n'))
  it('renders a table', () => expect(shown('|a|b|\r\n|-|-:|\r\n|1|-2|')).toBe('ab1-2'))
  it.each(['|a|\n|-|\n|1|surplus|', '|a|\n|-|\n|1\ufeff|', 'a\0', 'a\rb'])('is raw if a part of %j would be lost', text =>
    expect(shown(text)).toBeNull(),
  )
})
describe('Markdown', () => {
  it('shows the addresses of links and images', () => expect(shown('[**a**](/b "c") ![d](/e)', false)).toBe('a (/b c) Image: d (/e)'))
  it('is raw if it is too deep or too large', () => {
    const table = `${'|a'.repeat(200)}\n${'|-'.repeat(200)}\n${'b\n'.repeat(200)}\n`
    for (const text of [`${'> '.repeat(500)}a`, `${'*'.repeat(999)}a${'*'.repeat(999)}`, table.repeat(50)])
      expect(shown(text, false)).toBeNull()
  })
})
