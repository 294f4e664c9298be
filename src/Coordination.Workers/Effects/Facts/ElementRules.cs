using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// The allowances of a guard that limits no amount, if its tool's scope has a guarded list. Every spelling of that list is another scope, so each
/// element is an allowance instead: the tool's effects may name it as often as a fact lists it. Pure.
/// </summary>
/// <param name="Tool">The tool, which has a guard.</param>
/// <param name="Arguments">The call's arguments.</param>
/// <param name="Counted">The guarded arguments whose values are the elements of a list in the scope.</param>
/// <param name="OtherScope">The rest of the scope. Calls that differ there have their own allowances.</param>
internal sealed record ElementRules(EffectTool Tool, JsonElement Arguments, string[] Counted, string[] OtherScope)
{
    /// <summary>Returns null if the call has no such list, or if repeating it is harmless.</summary>
    public static ElementRules? Of(EffectTool tool, JsonElement arguments)
    {
        if (tool is not { Class: EffectClass.Keyed or EffectClass.Irreversible, Requires: { AtMost.Count: 0 } required })
        {
            return null;
        }

        var scope = tool.Scope.Select(member => (Value: ValueOf(member), Guarded: GuardedList(member))).ToList();
        string[] counted = [.. scope.Select(member => member.Guarded).OfType<string>()];
        var others = scope.Where(member => member.Guarded is null).Select(member => AllowanceRules.TextOf(member.Value));
        return counted is [] ? null : new(tool, arguments, counted, [.. others, tool.Key ?? ""]);

        JsonElement ValueOf(string member) => JsonPointer.Find(arguments, member.Split('.').Aggregate("", JsonPointer.Append)) ?? arguments;

        // Of objects with several guarded members, no single one identifies an element.
        string? GuardedList(string member) =>
            ValueOf(member).ValueKind == JsonValueKind.Array
            && required.Equal.Keys.Where(name => $"{name}.".StartsWith($"{member}.", StringComparison.Ordinal)).ToList() is [var only]
                ? only
                : null;
    }

    public Share[] Taken => [.. Elements.Select(element => ShareOf(element.Argument, element.Text, element.Count))];

    /// <summary>Returns the limits of each fact that would permit the call if it were the only one, in the order of <see cref="Taken"/>.</summary>
    public Share[][] LimitsOf(IEnumerable<JsonElement> facts) =>
        AllowanceRules.Largest(
            facts
                .Where(fact => FactRules.Mismatch(Tool.Requires!, Arguments, [fact]) is null)
                .Select(fact =>
                    Counted.ToDictionary(
                        name => name,
                        name =>
                            FactRules.Elements(JsonPointer.Find(fact, Tool.Requires!.Equal[name])!.Value).ToLookup(AllowanceRules.TextOf),
                        StringComparer.Ordinal
                    )
                )
                .Select(listed => Elements.Select(one => ShareOf(one.Argument, one.Text, listed[one.Argument][one.Text].Count())).ToArray())
        );

    private List<(string Argument, string Text, int Count)> Elements =>
        field ??= [
            .. from name in Counted
            from element in FactRules.ValuesOf(Arguments, name).CountBy(AllowanceRules.TextOf, StringComparer.Ordinal)
            select (name, element.Key, element.Value),
        ];

    private Share ShareOf(string argument, string element, int count) =>
        new([EffectKey.Of("", Guid.Empty, Tool.Id, "element", [argument, element, .. OtherScope])], count);
}
