import { expect, test } from 'vitest'
import { forPowerShell } from './powerShell'

test.each([
  [`coordination runs cancel 7 --note 'a $b "c"' --force`, `coordination runs cancel 7 --note 'a $b "c"' --force`],
  [String.raw`--note 'it'\''s \'`, String.raw`--note 'it''s \'`],
  [`--note='-a’; b'`, `--note='-a’’; b'`],
  [`answer -- @notes -a.b ''`, `answer -- '@notes' '-a.b' ''`],
  [String.raw`--note "$(printf 'a\011\044\303\251')"`, '--note "a$([char]9)$([char]36)$([char]233)"'],
  [`--note 'a\n'`, '--note "a$([char]10)"'],
])('%s is requoted for PowerShell', (posix, powerShell) => expect(forPowerShell(posix)).toBe(powerShell))
