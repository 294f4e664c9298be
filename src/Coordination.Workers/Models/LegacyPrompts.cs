using System.Text.Json;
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
    /// <param name="toolsBySuccess">The tools in the order of their first success. With parallel calls, any prefix may have been told.</param>
    /// <param name="take">Looks for the record of a hash.</param>
    public static ModelKey? Find(
        IList<ChatMessage> prompt,
        ChatOptions? options,
        IReadOnlyList<string> toolsBySuccess,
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
        var prefixes = Enumerable
            .Range(0, toolsBySuccess.Count + 1)
            .Select(IReadOnlyList<string> (count) => [.. toolsBySuccess.Take(count).Order(StringComparer.Ordinal)])
            .ToList();
        var choices = failures.ConvertAll(
            IReadOnlyList<IReadOnlyList<string>> (one) =>
                one.Told!.LegacyStillWorks is { } known ? [known] : [one.Told.Cause!.StillWorks, .. prefixes]
        );
        foreach (var variant in Product(choices).Take(MaxVariants))
        {
            foreach (var ((_, json), stillWorks) in failures.Zip(variant))
            {
                json["result"]!["stillWorks"] = JsonSerializer.SerializeToNode(stillWorks);
            }

            if ((take(PromptHash.Hash(PromptHash.WithFurther(basic, options))) ?? take(PromptHash.Hash(basic))) is { } key)
            {
                foreach (var ((told, _), stillWorks) in failures.Zip(variant))
                {
                    told!.LegacyStillWorks = stillWorks;
                }

                return key;
            }
        }

        return null;
    }

    public static ChatResponseFormat FormatOf<T>() =>
        ChatResponseFormat.ForJsonSchema(JsonSerializer.SerializeToElement(AgentJson.SchemaOf<T>()), typeof(T).Name);

    private static IEnumerable<IEnumerable<T>> Product<T>(IEnumerable<IReadOnlyList<T>> choices) =>
        choices.Aggregate<IReadOnlyList<T>, IEnumerable<IEnumerable<T>>>(
            [
                [],
            ],
            (heads, next) => heads.SelectMany(head => next.Select(head.Append))
        );
}
