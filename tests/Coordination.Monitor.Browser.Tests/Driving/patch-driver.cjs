// Node loads this file before Playwright's driver. It removes two costs for which Playwright has no option.
const Module = require('node:module')

const patches = [
  // Every unsuccessful poll of an assertion renders the page's accessibility tree, in case the assertion times out.
  // Without the tree, a failure still reports the locator, the expected value and the actual value.
  ['  ariaSnapshotForExpectFailure(element, options) {', '  ariaSnapshotForExpectFailure(element, options) { return undefined;'],
  // A number that only snapshots in "ai" mode use makes the injected script differ per document, which defeats V8's code cache.
  ['frameSeq: this.frame.seq,', 'frameSeq: 0,'],
]

const compile = Module.prototype._compile
Module.prototype._compile = function (source, file, ...rest) {
  if (file.endsWith('coreBundle.js'))
    for (const [original, replacement] of patches) {
      if (!source.includes(original)) throw new Error(`Playwright no longer contains "${original}": update ${__filename}.`)
      source = source.replace(original, replacement)
    }
  return compile.call(this, source, file, ...rest)
}
