using System.Text.Json;

namespace Coordination.Bench.Workloads;

/// <summary>The input of the coding agent, in every language.</summary>
/// <param name="Task">The first message, which is the provider's script.</param>
/// <param name="SummarizeAt">The number of prompt tokens above which the agent replaces its messages with a summary.</param>
/// <param name="Approves">Each patch needs an approval.</param>
/// <param name="KeepsSummaries">The agent saves a checkpoint after each summary.</param>
/// <param name="KeepsEvery">It also saves one before each call whose number is a multiple of this; 0 for none.</param>
internal sealed record Coding(string Task, int SummarizeAt, bool Approves, bool KeepsSummaries, int KeepsEvery);

/// <summary>The input of a chat's turn.</summary>
internal sealed record Line(string Conversation, string Text);

/// <summary>An agent's output. Its function starts once, and again after each suspension.</summary>
internal sealed record Done(int Starts);

/// <summary>The provider requests this many tool calls, with results of these sizes. Those in <paramref name="Patches"/> are effects.</summary>
internal sealed record Script(int Calls, int[] Patches, int MinBytes, int MaxBytes)
{
    public string ToJson() => JsonSerializer.Serialize(this, JsonSerializerOptions.Web);
}
