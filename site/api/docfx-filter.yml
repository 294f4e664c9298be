# DocFX itself omits what has [EditorBrowsable(Never)].
apiRules:
  - exclude: { uidRegex: '\.Migrations(\.|$)' }
  - exclude: { uidRegex: '^System\.(Object|ValueType|Exception)\.' }
  # What the compiler adds to a record.
  - exclude: { uidRegex: '\.(.Clone.\$|Deconstruct|EqualityContract|Equals|GetHashCode|PrintMembers|op_Equality|op_Inequality)(\(|$)' }
  - exclude: { type: Method, hasAttribute: { uid: System.Runtime.CompilerServices.CompilerGeneratedAttribute } }
