using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The question whether a step may start child runs beyond the limit of its run tree.</summary>
internal static class MoreRuns
{
    /// <summary>Returns the person's answer; null if there is none yet.</summary>
    public static bool? Said(IReadOnlyDictionary<string, JsonElement> answers) =>
        answers.TryGetValue(InputRequired.MoreRunsQuestion, out var said) ? said.ValueKind == JsonValueKind.True : null;

    /// <param name="why">The limit that the step exceeds.</param>
    public static InputRequiredException Question(string why) =>
        new(
            InputRequired.MoreRunsQuestion,
            $"May the step start more child runs? {why.TrimEnd('.')}. Answer true to allow them, or false if the step seems to be in a loop.",
            AgentJson.SchemaOf<bool>(),
            openFor: null
        )
        {
            IsFromAgent = true,
        };
}
