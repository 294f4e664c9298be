using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Rebuilds a prompt as an earlier release hashed it, so that a step which it began finds its answers. Those releases sent another response format
/// for <c>Ask&lt;T&gt;</c>, and told a model with each failed tool call which tools had succeeded by then (<c>stillWorks</c>). The first release
/// hashed only the main options.
/// </summary>
internal static class LegacyPrompts
{
    private const int MaxVariants = 128;

    /// <summary>The first record that <paramref name="take"/> finds under a legacy hash of the prompt.</summary>
    /// <param name="prompt">As this release sends it.</param>
    /// <param name="options">With the response format that the earlier release sent.</param>
    /// <param name="journal">The step's records, whose order tells what had succeeded before each failure.</param>
    /// <param name="take">Looks for the record of a hash.</param>
    public static ModelKey? Find(
        IList<ChatMessage> prompt,
        ChatOptions? options,
        IReadOnlyList<JournalRecord> journal,
        Func<string, ModelKey?> take
    )
    {
        var basic = PromptHash.Basic(prompt, options);
        var failures = prompt
            .SelectMany(message => message.Contents)
            .Zip(
                PromptHash.ContentsOf(basic),
                (content, json) => (Told: (content as FunctionResultContent)?.Result as ToolFailure, Json: json)
            )
            .Where(one => one.Told?.Cause is not null)
            .ToList();
        foreach (var variant in Variants([.. failures.Select(one => one.Told!)], journal).Take(MaxVariants))
        {
            foreach (var ((_, json), stillWorks) in failures.Zip(variant))
            {
                json["result"]!["stillWorks"] = JsonSerializer.SerializeToNode(stillWorks);
            }

            if ((Take(PromptHash.WithFurther(basic, options)) ?? Take(basic)) is { } key)
            {
                foreach (var ((told, _), stillWorks) in failures.Zip(variant))
                {
                    told!.LegacyStillWorks = stillWorks;
                }

                return key;
            }
        }

        return null;

        ModelKey? Take(JsonObject whole) =>
            Enumerable.Reverse(PromptHash.Hashes(whole)).Select(take).FirstOrDefault(found => found is not null);
    }

    public static ChatResponseFormat FormatOf(Type answer) =>
        ChatResponseFormat.ForJsonSchema(JsonSerializer.SerializeToElement(AgentJson.Options.GetJsonSchemaAsNode(answer)), answer.Name);

    /// <summary>
    /// What the failures may have told, the likeliest first: the tools that had succeeded in this attempt (serial calls), those before the failure in the
    /// journal (parallel calls), and then any others that had succeeded at some moment.
    /// </summary>
    private static IEnumerable<IEnumerable<IReadOnlyList<string>>> Variants(
        List<ToolFailure> failures,
        IReadOnlyList<JournalRecord> journal
    )
    {
        static IReadOnlyList<string> Sorted(IEnumerable<string> tools) => [.. tools.Order(StringComparer.Ordinal)];
        static IEnumerable<string> Succeeded(IEnumerable<JournalRecord> records) =>
            records
                .Where(record => record.Key is not null && record.Status == EnumNames.Of(EffectStatus.Succeeded))
                .Select(record => record.Tool!)
                .Distinct();
        IReadOnlyList<string> ByJournal(ToolFailure told) =>
            Sorted(Succeeded(journal.TakeWhile(record => record.Key != told.Cause!.Key || record.Code != told.Code)));

        yield return failures.ConvertAll(told => told.LegacyStillWorks ?? told.Cause!.StillWorks);
        if (failures.TrueForAll(told => told.LegacyStillWorks is not null))
        {
            yield break;
        }

        yield return failures.ConvertAll(told => told.LegacyStillWorks ?? ByJournal(told));
        var tools = Succeeded(journal).ToList();
        var prefixes = Enumerable.Range(0, tools.Count + 1).Select(count => Sorted(tools.Take(count))).ToList();
        foreach (var variant in Product(failures.Select(told => told.LegacyStillWorks is { } known ? [known] : prefixes)))
        {
            yield return variant;
        }
    }

    private static IEnumerable<IEnumerable<T>> Product<T>(IEnumerable<IReadOnlyList<T>> choices) =>
        choices.Aggregate<IReadOnlyList<T>, IEnumerable<IEnumerable<T>>>(
            [
                [],
            ],
            (heads, next) => heads.SelectMany(head => next.Select(head.Append))
        );
}
