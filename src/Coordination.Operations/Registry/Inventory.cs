namespace Coordination.Operations;

/// <summary>The uses of one name by one agent type. <paramref name="Uses"/> covers the requested period, and <paramref name="LastAt"/> 30 days.</summary>
internal sealed record SeenUse(string Kind, string Name, string AgentType, string EffectClass, long Uses, DateTimeOffset LastAt);

/// <summary>Compares what agent types declare with what they were seen to use. Pure.</summary>
/// <param name="types">The declarations by agent type.</param>
/// <param name="declaredSince">When tools and servers were first declared.</param>
/// <param name="counted">The time in which every use was counted; null if there is none.</param>
internal sealed class Inventory(
    IReadOnlyDictionary<string, Declarations> types,
    IReadOnlyDictionary<(string Kind, string Name), DateTimeOffset> declaredSince,
    (DateTimeOffset From, DateTimeOffset To)? counted
)
{
    public const string NoOwner = "no-owner";
    public const string Unused = "unused";
    public const string Undeclared = "undeclared";
    public const string NotCalled = "not-called";
    public const string ClassDiffers = "class-differs";

    private readonly ILookup<(string Kind, string Name), Declarations> declarers = types
        .Values.SelectMany(type => type.Items.Append((UsageKinds.Agent, type.AgentType)), (type, item) => (Item: item, Type: type))
        .ToLookup(one => one.Item, one => one.Type);

    public IEnumerable<RegistryItem> Of(IEnumerable<SeenUse> seen)
    {
        var uses = seen.ToLookup(use => (use.Kind, use.Name));
        var items = declarers.Select(item => item.Key).Union(uses.Select(item => item.Key)).ToLookup(item => item.Kind, item => item.Name);
        return UsageKinds.Listed.SelectMany(kind =>
            items[kind]
                .Order(StringComparer.Ordinal)
                .Select(name => Item(kind, name, [.. declarers[(kind, name)]], [.. uses[(kind, name)]]))
        );
    }

    private RegistryItem Item(string kind, string name, List<Declarations> declaring, List<SeenUse> uses)
    {
        var owners = Sorted(OwnersOf(kind, name, declaring, uses));
        DateTimeOffset? lastUse = uses.Count == 0 ? null : uses.Max(use => use.LastAt);
        var declaredClasses = kind == UsageKinds.Tool ? declaring.Select(type => type.Tools[name]) : [];
        var isDeclarable = kind is UsageKinds.Tool or UsageKinds.Server;
        var isUnused = declaring.Count > 0 && IsUnused(kind, name, lastUse);
        (string Finding, bool Applies)[] findings =
        [
            (NoOwner, owners.Count == 0),
            (Unused, isUnused),
            (Undeclared, isDeclarable && uses.Exists(use => !declaring.Exists(type => type.AgentType == use.AgentType))),
            (NotCalled, isDeclarable && uses.Count == 0 && !isUnused),
            (ClassDiffers, kind == UsageKinds.Tool && uses.Exists(HasOtherClass)),
        ];
        return new RegistryItem(
            kind,
            name.Length == 0 ? null : name,
            owners,
            Sorted(declaredClasses.Concat(uses.Select(use => use.EffectClass))),
            kind == UsageKinds.Agent ? [] : Sorted(declaring.Select(type => type.AgentType)),
            kind == UsageKinds.Agent ? [] : Sorted(uses.Select(use => use.AgentType)),
            uses.Sum(use => use.Uses),
            lastUse,
            [.. findings.Where(one => one.Applies).Select(one => one.Finding)]
        );
    }

    private IEnumerable<string?> OwnersOf(string kind, string name, List<Declarations> declaring, List<SeenUse> uses) =>
        (
            kind == UsageKinds.Server ? name
            : kind == UsageKinds.Tool ? McpToolName.ServerOf(name)
            : null
        )
            is { } server
            ? declarers[(UsageKinds.Server, server)].Select(type => type.Servers[server])
            : declaring.Concat(uses.Select(use => types.GetValueOrDefault(use.AgentType))).Select(type => type?.Owner);

    /// <summary>Something is unused only if it was declared, and its uses were counted, for all of the 30 days.</summary>
    private bool IsUnused(string kind, string name, DateTimeOffset? lastUse)
    {
        DateTimeOffset? since =
            kind == UsageKinds.Agent ? types[name].FirstSeenAt
            : declaredSince.TryGetValue((kind, name), out var noted) ? noted
            : null;
        var start = counted?.To.AddDays(-UsageDays.Max);
        return counted?.From <= start && since <= start && !(lastUse > start);
    }

    private bool HasOtherClass(SeenUse use) =>
        types.GetValueOrDefault(use.AgentType)?.Tools.GetValueOrDefault(use.Name) is { } declared && declared != use.EffectClass;

    private static List<string> Sorted(IEnumerable<string?> texts) =>
        [.. texts.OfType<string>().Where(text => text.Length > 0).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
}
